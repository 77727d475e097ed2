site:
  vars: { who: site, site: yes, mode: 0644, start: 12:30:00, day: 2024-05-01 }
  children: { web: , db: { hosts: db1, vars: { who: db } } }
