# The playbook that lvsctl and Ansible run on every host. Each new value of -e edition=N changes every host once.
- hosts: all
  gather_facts: false
  tasks:
    - name: write a file
      ansible.builtin.copy:
        dest: /etc/fleet.conf
        content: "# edition {{ edition }}\nhost = {{ inventory_hostname }}\n"
        mode: "0640"
    - name: set a line in another file
      ansible.builtin.lineinfile: { path: /etc/fleet.env, regexp: "^EDITION=", line: "EDITION={{ edition }}", create: true }
