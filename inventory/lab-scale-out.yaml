# Inventory of the machines started by lvsctl lab up --scale-out. Works with lvsctl and Ansible.
all:
  children:
    directors:
      hosts:
        lb1: { ansible_host: 10.77.0.11 }
        lb2: { ansible_host: 10.77.0.12 }
        lb3: { ansible_host: 10.77.0.13 }
    realservers:
      hosts:
        web1: { ansible_host: 10.77.0.21 }
        web2: { ansible_host: 10.77.0.22 }
        web3: { ansible_host: 10.77.0.23 }
  vars:
    ansible_user: ops
    ansible_private_key_file: ~/.local/state/lvsctl/lab/default/key
    ansible_ssh_common_args: >-
      -o ProxyCommand="~/.local/state/lvsctl/lab/default/proxy %h %p"
      -o UserKnownHostsFile=~/.local/state/lvsctl/lab/default/known_hosts
      -o StrictHostKeyChecking=yes
    ansible_python_interpreter: /usr/bin/python3
