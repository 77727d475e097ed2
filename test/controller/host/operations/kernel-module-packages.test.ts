import { expect, it } from 'vitest';
import { formatBirdInstallation } from '../../../../src/controller/host/operations/install-commands.ts';
import { suggestModuleFix } from '../../../../src/controller/host/operations/kernel-module-packages.ts';

it.each([
  [['debian'], '6.1.0-31-amd64', 'install it: apt-get install --reinstall linux-image-6.1.0-31-amd64'],
  [['debian'], '6.1.0-31-cloud-amd64', 'install it: apt-get install linux-image-amd64   # then boot that kernel'],
  [
    ['ubuntu', 'debian'],
    '6.8.0-45-kvm',
    'install it: apt-get install linux-modules-extra-6.8.0-45-kvm   # and for later kernels: linux-modules-extra-kvm',
  ],
  [
    ['rocky', 'rhel', 'centos', 'fedora'],
    '5.14.0-503.el9.x86_64',
    'install it: dnf install kernel-modules-5.14.0-503.el9.x86_64 kernel-modules-extra-5.14.0-503.el9.x86_64 kernel-modules-extra',
  ],
  [
    ['opensuse-leap', 'suse', 'opensuse'],
    '6.4.0',
    'install it: zypper install kernel-default   # then boot that kernel',
  ],
  [
    ['ubuntu', 'debian'],
    '7.0.0-14-generic',
    "install it: apt-get install --reinstall '^linux-modules(-extra)?-7.0.0-14-generic$'",
  ],
  [['alpine'], '6.6.1', "install the kernel's extra modules or a different kernel"],
  [[], '', "install the kernel's extra modules or a different kernel"],
])('%j with kernel %j: %s', (distribution, kernel, words) => {
  expect(suggestModuleFix(['ip_vs'], { distribution, kernel })).toBe(words);
});

it.each([
  ['fou', '5.14.0-503.14.1.el9_5.x86_64', /cannot receive GUE, so use `tunnel/],
  ['xt_u32', '5.14.0-503.el9.x86_64', /no package has xt_u32.*both for NAT and for DR/],
  ['xt_u32', '6.12.0-55.el10_0.x86_64', /no package has xt_u32/],
  ['xt_u32', '4.18.0-553.el8_10.x86_64', /dnf install/],
  ['fou', '6.12.9-1.el9.elrepo.x86_64', /dnf install/],
  ['xt_CT', '6.12.0-55.el10_0.x86_64', /dnf install/],
  ['ip_vs_twos', '4.18.0-553.el8_10.x86_64', /another scheduler/],
])('the fix for a missing %s in %s matches %s', (name, kernel, advice) => {
  expect(suggestModuleFix([name], { distribution: ['rhel', 'fedora'], kernel })).toMatch(advice);
});

it.each([
  [['rocky', 'rhel', 'centos', 'fedora'], /\n +dnf install epel-release && dnf install bird$/],
  [['rhel', 'fedora'], /\n +dnf install "https:.*epel-release-latest-.*" && dnf install bird$/],
  [['ol', 'fedora'], /epel-release-latest/],
  [['fedora'], /\n +dnf install bird$/],
  [['ubuntu', 'debian'], /\n +apt-get install bird2$/],
])('BIRD on %j is installed with %s', (distribution, command) => {
  expect(formatBirdInstallation({ distribution } as never)).toMatch(command);
});
