--- # an empty file
#! 1:1: the file is empty
--- # a list as the root
- web1
#! 1:1: a list is not a valid inventory (expected a mapping of groups, such as all: { hosts: …, vars: …, children: … })
--- # INI syntax as a key
all:
  hosts:
    web1 ansible_host=192.0.2.1:
#! 3:5: all.hosts.web1 ansible_host=192.0.2.1: 'web1 ansible_host=192.0.2.1' is INI syntax, but this file is read as YAML (expected YAML syntax: NAME: { ansible_host: 192.0.2.1 })
--- # INI syntax as a value
all:
  hosts:
    web1: ansible_host=192.0.2.1
#! 3:11: all.hosts.web1: 'ansible_host=192.0.2.1' is not a valid value for a host: key=value is INI syntax (expected a mapping of variables, which may be left out)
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
#! 2:10: all.hosts: a list is not valid here (expected a mapping of hosts, with a colon after each name)
#! 3:9: all.vars: 5 is not valid here (expected a mapping of vars, with a colon after each name)
--- # invalid ranges
all:
  hosts:
    web[01-05]:
    web[5:1]:
    web[a:Z]:
    web[1:2:0]:
    "web[0:999999999]":
    "x[0:999][0:999]":
#! 3:5: all.hosts.web[01-05]: 'web[01-05]' has an invalid range [01-05]: use [first:last] or [first:last:step] (expected a host or a range such as web[01:50])
#! 4:5: all.hosts.web[5:1]: 'web[5:1]' has an invalid range [5:1]: the end is lower than the start (expected a host or a range such as web[01:50])
#! 5:5: all.hosts.web[a:Z]: 'web[a:Z]' has an invalid range [a:Z]: use two numbers, or two single letters of the same case (expected a host or a range such as web[01:50])
#! 6:5: all.hosts.web[1:2:0]: 'web[1:2:0]' has an invalid range [1:2:0]: use [first:last] or [first:last:step] (expected a host or a range such as web[01:50])
#! 7:5: all.hosts.web[0:999999999]: 'web[0:999999999]' expands to more than 100000 hosts (expected a host or a range such as web[01:50])
#! 8:5: all.hosts.x[0:999][0:999]: 'x[0:999][0:999]' expands to more than 100000 hosts (expected a host or a range such as web[01:50])
--- # connection variables of the wrong type
all:
  vars: { ansible_port: ssh, ansible_user: 1000, ansible_become: maybe, ansible_connection: winrm }
  hosts:
    web1: { ansible_host: "{{ x() }}", ansible_become_method: su, ansible_become_user: bob }
    web2: { ansible_ssh_common_args: -F /etc/ssh/other }
    web3: { ansible_ssh_common_args: "-o ProxyCommand='ssh x" }
    web4: { ansible_ssh_common_args: -o Compression }
#! 2:25: all.vars.ansible_port: 'ssh' is not valid here (expected a port from 1 to 65535)
#! 2:44: all.vars.ansible_user: 1000 is not valid here (expected text)
#! 2:66: all.vars.ansible_become: 'maybe' is not valid here (expected true or false)
#! 2:93: all.vars.ansible_connection: 'winrm' is not valid here (expected one of ssh, smart, paramiko, paramiko_ssh, local)
#! 4:27: all.hosts.web1.ansible_host: '{{ x() }}' is an unsupported template: connection variables support only {{ VARIABLE }} (expected text)
#! 4:63: all.hosts.web1.ansible_become_method: 'su' is not valid here (expected one of sudo, doas)
#! 4:88: all.hosts.web1.ansible_become_user: 'bob' is not valid here (expected 'root')
#! 5:38: all.hosts.web2.ansible_ssh_common_args: unsupported argument '-F'; the supported options are -o, -J, -i, -l and -p (expected ssh arguments)
#! 5:38: all.hosts.web2.ansible_ssh_common_args: unsupported argument '/etc/ssh/other'; the supported options are -o, -J, -i, -l and -p (expected ssh arguments)
#! 6:38: all.hosts.web3.ansible_ssh_common_args: missing closing quote (expected ssh arguments)
#! 7:38: all.hosts.web4.ansible_ssh_common_args: -o Compression has no value (expected ssh arguments)
--- # a group that contains itself
all:
  children:
    a: { children: { b: } }
    b: { children: { a: } }
#! 4:22: group 'a' contains itself
--- # an inventory plugin configuration
plugin: amazon.aws.aws_ec2
regions: [eu-west-1]
#! 1:1: plugin: this file configures the inventory plugin 'amazon.aws.aws_ec2', but plugins are not supported (expected a static inventory; create one with: ansible-inventory -i t.yaml --list --yaml > hosts.yaml)
--- # a value encrypted with ansible-vault
all:
  vars:
    ansible_become_password: !vault |
      $ANSIBLE_VAULT;1.1;AES256
      62313365396662343061393464336163383764373764613633653634306231386433626436623361
#! 3:30: content encrypted by ansible-vault is not supported; decrypt it into a file that only you can read
--- # a cycle of three groups
a: { children: { b: { children: { c: } } } }
c: { children: { a: } }
#! 2:18: group 'a' contains itself
--- # a reference to an undefined variable
all:
  hosts: { web1: { ansible_host: "{{ inventory_hostname }}.{{ domain }}" } }
#! 1:1: ansible_host of host web1 is '{{ inventory_hostname }}.{{ domain }}', which uses a variable that is not defined for this host
