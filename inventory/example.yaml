# An example Ansible YAML inventory. Each topology host uses the connection settings of the inventory host with the same name:
#   lvsctl plan topology.yaml -i inventory/example.yaml
# Variable precedence: all < parent group < child group < host. ~/.ssh/config is read too; known_hosts is checked.
all:
  vars:
    ansible_user: admin
    ansible_private_key_file: ~/.ssh/id_ed25519
    ansible_become: true
    ansible_become_method: sudo
  children:
    directors:
      hosts:
        lb[1:3]:
    realservers:
      vars:
        ansible_port: 2222
        ansible_ssh_common_args: -o ProxyJump=bastion.example.com -o StrictHostKeyChecking=yes
      hosts:
        web1: { ansible_host: 192.0.2.21 }
        web2: { ansible_host: 192.0.2.22 }
        web3: { ansible_host: "2001:db8::23" }
