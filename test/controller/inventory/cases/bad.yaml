--- # nothing
#! 1:1: the file is empty
--- # a list
- web1
#! 1:1: a list is no inventory (expected groups by name, such as all: { hosts: …, vars: …, children: … })
--- # the INI form as a key
all:
  hosts:
    web1 ansible_host=192.0.2.1:
#! 3:5: all.hosts.web1 ansible_host=192.0.2.1: 'web1 ansible_host=192.0.2.1' is the INI form of an inventory (expected the YAML form: NAME: { ansible_host: 192.0.2.1 })
--- # the INI form as a value
all:
  hosts:
    web1: ansible_host=192.0.2.1
#! 3:11: all.hosts.web1: 'ansible_host=192.0.2.1' does not fit behind a host: key=value is the INI form (expected nothing, or a mapping of variables)
--- # an unknown key in a group
all:
  host: { web1: }
  childern: { x: }
#! 2:3: all.host: unknown key 'host' in group 'all' (expected one of hosts, vars, children; did you mean 'hosts'?)
#! 3:3: all.childern: unknown key 'childern' in group 'all' (expected one of hosts, vars, children; did you mean 'children'?)
--- # hosts as a list
all:
  hosts: [web1, web2]
  vars: 5
#! 2:10: all.hosts: a list does not fit here (expected a mapping of hosts; each ends with a colon)
#! 3:9: all.vars: 5 does not fit here (expected a mapping of vars; each ends with a colon)
--- # ranges that are none
all:
  hosts:
    web[01-05]:
    web[5:1]:
    web[a:Z]:
    web[1:2:0]:
    "web[0:999999999]":
    "x[0:999][0:999]":
#! 3:5: all.hosts.web[01-05]: 'web[01-05]' has the range [01-05], which is not [first:last] or [first:last:step] (expected a host or a range such as web[01:50])
#! 4:5: all.hosts.web[5:1]: 'web[5:1]' has the range [5:1], whose end is below its beginning (expected a host or a range such as web[01:50])
#! 5:5: all.hosts.web[a:Z]: 'web[a:Z]' has the range [a:Z], which is neither of numbers nor of single letters (expected a host or a range such as web[01:50])
#! 6:5: all.hosts.web[1:2:0]: 'web[1:2:0]' has the range [1:2:0], which is not [first:last] or [first:last:step] (expected a host or a range such as web[01:50])
#! 7:5: all.hosts.web[0:999999999]: 'web[0:999999999]' stands for more than 100000 hosts (expected a host or a range such as web[01:50])
#! 8:5: all.hosts.x[0:999][0:999]: 'x[0:999][0:999]' stands for more than 100000 hosts (expected a host or a range such as web[01:50])
--- # connection variables of the wrong type
all:
  vars: { ansible_port: ssh, ansible_user: 1000, ansible_become: maybe, ansible_connection: winrm }
  hosts:
    web1: { ansible_host: "{{ x() }}", ansible_become_method: su, ansible_become_user: bob }
    web2: { ansible_ssh_common_args: -F /etc/ssh/other }
    web3: { ansible_ssh_common_args: "-o ProxyCommand='ssh x" }
    web4: { ansible_ssh_common_args: -o Compression }
#! 2:25: all.vars.ansible_port: 'ssh' does not fit here (expected a port from 1 to 65535)
#! 2:44: all.vars.ansible_user: 1000 does not fit here (expected text)
#! 2:66: all.vars.ansible_become: 'maybe' does not fit here (expected true or false)
#! 2:93: all.vars.ansible_connection: 'winrm' does not fit here (expected one of ssh, smart, paramiko, paramiko_ssh, local)
#! 4:27: all.hosts.web1.ansible_host: '{{ x() }}' is a template with more than {{ VARIABLE }}, which is not evaluated here (expected text)
#! 4:63: all.hosts.web1.ansible_become_method: 'su' does not fit here (expected one of sudo, doas)
#! 4:88: all.hosts.web1.ansible_become_user: 'bob' does not fit here (expected 'root')
#! 5:38: all.hosts.web2.ansible_ssh_common_args: '-F' is not understood; -o, -J, -i, -l and -p are (expected arguments of ssh)
#! 5:38: all.hosts.web2.ansible_ssh_common_args: '/etc/ssh/other' is not understood; -o, -J, -i, -l and -p are (expected arguments of ssh)
#! 6:38: all.hosts.web3.ansible_ssh_common_args: a quote is not closed (expected arguments of ssh)
#! 7:38: all.hosts.web4.ansible_ssh_common_args: -o Compression has no value (expected arguments of ssh)
--- # a group inside itself
all:
  children:
    a: { children: { b: } }
    b: { children: { a: } }
#! 4:22: group 'a' lies inside itself
--- # what only Ansible runs
plugin: amazon.aws.aws_ec2
regions: [eu-west-1]
#! 1:1: plugin: this is the configuration of the inventory plugin 'amazon.aws.aws_ec2', which only Ansible runs (expected an inventory; make one with: ansible-inventory -i t.yaml --list --yaml > hosts.yaml)
--- # secrets of ansible-vault
all:
  vars:
    ansible_become_password: !vault |
      $ANSIBLE_VAULT;1.1;AES256
      62313365396662343061393464336163383764373764613633653634306231386433626436623361
#! 3:30: this is encrypted by ansible-vault, which is not read: decrypt it into a file that only you can read
--- # groups inside themselves
a: { children: { b: { children: { c: } } } }
c: { children: { a: } }
#! 2:18: group 'a' lies inside itself
--- # a variable that the host has not
all:
  hosts: { web1: { ansible_host: "{{ inventory_hostname }}.{{ domain }}" } }
#! 1:1: ansible_host of web1 is '{{ inventory_hostname }}.{{ domain }}', but the host has no such variable
