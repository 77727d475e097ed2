# The Ansible equivalent of `lvsctl apply inventory/topologies/dr.yaml`, used for comparison in the benchmark.
- hosts: realservers
  become: true
  tasks:
    - name: ARP suppression
      ansible.posix.sysctl: { name: '{{ item.name }}', value: '{{ item.value }}', sysctl_file: /etc/sysctl.d/60-bench.conf }
      loop:
        - { name: net.ipv4.conf.all.arp_ignore, value: '1' }
        - { name: net.ipv4.conf.all.arp_announce, value: '2' }
        - { name: net.ipv4.conf.lo.arp_ignore, value: '1' }
        - { name: net.ipv4.conf.lo.arp_announce, value: '2' }
    - name: systemd unit for the VIP on lo
      ansible.builtin.copy:
        dest: /etc/systemd/system/bench-vip.service
        content: |
          [Unit]
          After=network.target
          [Service]
          Type=oneshot
          RemainAfterExit=yes
          ExecStart=/usr/sbin/ip address replace 10.77.1.199/32 dev lo
          [Install]
          WantedBy=multi-user.target
    - name: VIP on lo
      ansible.builtin.systemd: { name: bench-vip, enabled: true, state: started, daemon_reload: true }

- hosts: directors
  become: true
  tasks:
    - name: sysctls
      ansible.posix.sysctl: { name: '{{ item.name }}', value: '{{ item.value }}', sysctl_file: /etc/sysctl.d/60-bench.conf }
      loop:
        - { name: net.ipv4.ip_forward, value: '1' }
        - { name: net.ipv4.conf.all.send_redirects, value: '0' }
        - { name: net.ipv4.conf.default.send_redirects, value: '0' }
    - name: ip_vs
      community.general.modprobe: { name: ip_vs, state: present }
    - name: keepalived.conf
      ansible.builtin.template: { src: keepalived.conf.j2, dest: /etc/keepalived/keepalived.conf, mode: '0600' }
      notify: reload keepalived
    - name: keepalived
      ansible.builtin.systemd: { name: keepalived, enabled: false, state: started }
  handlers:
    - name: reload keepalived
      ansible.builtin.systemd: { name: keepalived, state: reloaded }
