# Sets a kernel parameter in the module's default file, /etc/sysctl.conf.
- hosts: web1
  become: true
  gather_facts: false
  tasks:
    - sysctl: { name: net.core.somaxconn, value: 4096 }
