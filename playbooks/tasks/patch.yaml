# Updates the packages of a host, and reboots it if that is needed. The two patch playbooks import these tasks, and
# describe the variables.
- name: update packages
  package: { name: "*", state: latest, update_cache: true }
  when: update is none
- name: run the update command
  command:
    argv: [sh, -c, "{{ update }}"]
  when: update is not none

# Debian writes /run/reboot-required for a kernel only if unattended-upgrades or a similar package is installed.
- name: look for a newer kernel
  shell: &find_newer_kernel |
    running=$(uname -r)
    booted=$(sed -n 's/^btime //p' /proc/stat)
    for image in /boot/vmlinu[xz]-* /lib/modules/*/vmlinuz; do
      [ -f "$image" ] || continue
      release=${image#/boot/vmlinu?-}; release=${release#/lib/modules/}; release=${release%/vmlinuz}
      # The flavour, such as cloud-amd64, says nothing about the age.
      newest=$(printf '%s\n' "${running%%[a-z]*}" "${release%%[a-z]*}" | sort -V | tail -n 1)
      case $release in [1-9]*) [ "$newest" = "${running%%[a-z]*}" ] || { echo "$release"; continue; } ;; esac
      # An update can also replace a kernel without changing its version. Alpine and Arch have no version in the name.
      # After a reboot, a later time says only that the clock was set back, or that the file was relabelled.
      [ -z "$LVS_REBOOTED" ] || continue
      case $release in "${running%%[a-z]*}"* | [a-z]*) [ "$(stat -c %Z "$image")" -le "$booted" ] || echo "$release" ;; esac
    done | sort -V | tail -n 1
  register: newer_kernel
  changed_when: false
  check_mode: false
- name: check whether a reboot is needed
  command:
    argv: [sh, -c, "{{ asks_for_reboot if needs_reboot is none else needs_reboot }}"]
  vars:
    # dnf exits with 1 both if a reboot is needed and if it lacks the plugin.
    asks_for_reboot: |
      [ -e /run/reboot-required ] || [ -e /var/run/reboot-required ] ||
      { export LC_ALL=C; needs-restarting -r || dnf needs-restarting -r; } 2>/dev/null | grep -q 'Reboot is required' ||
      { zypper needs-rebooting >/dev/null 2>&1; [ $? = 102 ]; }
  register: wish
  changed_when: false
  failed_when: false
  check_mode: false
- name: reboot
  reboot: { reboot_timeout: "{{ timeout }}" }
  when: reboot == 'always' or (reboot == 'needed' and (wish.rc == 0 or (needs_reboot is none and newer_kernel.stdout != '')))
  register: restart

- when: not ansible_check_mode
  block:
    - name: look for a newer kernel again
      shell: *find_newer_kernel
      environment: { LVS_REBOOTED: "{{ 'yes' if restart is changed else '' }}" }
      register: newer_kernel
      changed_when: false
    - name: check that the newest kernel has booted
      assert:
        that: newer_kernel.stdout == ''
        quiet: true
        fail_msg: >-
          the kernel {{ newer_kernel.stdout }} is installed, but the host has booted an older one.
          Select the new kernel in the boot loader, and run the playbook again.
          To keep the older kernel, add: -e 'needs_reboot="test -e /run/reboot-required"'
      when: restart is changed and needs_reboot is none
    - name: report a kernel that does not run
      debug:
        msg: "WARNING: the kernel {{ newer_kernel.stdout }} is installed, but an older one runs until the host boots the new one."
      when: newer_kernel.stdout != ''
