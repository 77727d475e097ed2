# Installs a systemd service, starts it twice, restarts it through a handler, and queries the web server.
- hosts: all
  gather_facts: false
  tasks:
    - copy:
        dest: /etc/systemd/system/demo.service
        content: |
          [Service]
          Type=oneshot
          RemainAfterExit=yes
          ExecStart=/bin/sh -c 'echo started >>/var/demo-starts'
          [Install]
          WantedBy=multi-user.target
      notify: restart
    - systemd: { name: demo, state: started, enabled: true, daemon_reload: true }
    - service: { name: demo, state: started }
    - wait_for: { port: 80, timeout: 30 }
    - uri: { url: "http://127.0.0.1/" }
      register: page
    - copy: { content: "{{ page.status }}\n", dest: /var/demo-status }
  handlers:
    - name: restart
      service: { name: demo, state: restarted }
