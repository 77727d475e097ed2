/** The supported playbook keywords, and hints for the Ansible keywords and modules that lvsctl does not support. */

/** Keywords shared by tasks, blocks, includes and plays. Tasks inherit them from their block. */
export const SHARED_KEYWORDS = [
  'name',
  'when',
  'tags',
  'vars',
  'environment',
  'become',
  'become_user',
  'become_method',
  'ignore_errors',
  'ignore_unreachable',
  'no_log',
  'check_mode',
  'diff',
  'delegate_to',
  'run_once',
  'any_errors_fatal',
];

export const BLOCK_KEYWORDS = ['block', 'rescue', 'always'];

export const TASK_KEYWORDS = [
  ...SHARED_KEYWORDS,
  'args',
  'loop',
  'loop_control',
  'with_items',
  'with_list',
  'with_dict',
  'register',
  'changed_when',
  'failed_when',
  'until',
  'retries',
  'delay',
  'notify',
  'listen',
];

export const PLAY_KEYWORDS = [
  ...SHARED_KEYWORDS.filter((name) => !['when', 'delegate_to', 'run_once'].includes(name)),
  'hosts',
  'gather_facts',
  'vars_files',
  'vars_prompt',
  'serial',
  'max_fail_percentage',
  'force_handlers',
  'pre_tasks',
  'tasks',
  'post_tasks',
  'handlers',
  'strategy',
];

export const LOOP_CONTROL_KEYWORDS = ['loop_var', 'index_var', 'label', 'pause'];

const BECOME_HINT = 'how to become root stands in the inventory (ansible_become_method)';
const LOOP_HINT = 'write it as loop: with a filter (loop: "{{ … }}")';

/** Unsupported Ansible modules, grouped by the hint that names a replacement. */
const UNSUPPORTED_MODULES: Readonly<Record<string, readonly string[]>> = {
  'use package': ['apt', 'dnf', 'yum', 'apk', 'zypper', 'pacman', 'pip'],
  'use service': ['sysvinit', 'openrc'],
  'use lineinfile, copy or template': ['blockinfile', 'replace', 'assemble', 'ini_file'],
  'use uri with dest': ['get_url'],
  'use command, with changed_when or creates': [
    'user',
    'group',
    'git',
    'unarchive',
    'archive',
    'cron',
    'mount',
    'find',
    'slurp',
    'tempfile',
    'getent',
    'hostname',
    'iptables',
    'firewalld',
    'selinux',
    'timezone',
    'debconf',
    'expect',
    'apt_key',
    'apt_repository',
    'authorized_key',
  ],
  'use copy, which takes folders, too': ['synchronize'],
  'use command with register: files are not brought here': ['fetch'],
  'use wait_for_connection': ['ping'],
  'facts are gathered where they are spoken of': ['setup', 'gather_facts', 'package_facts', 'service_facts'],
  'hosts and groups stand in the inventory': ['add_host', 'group_by'],
  'use vars_files': ['include_vars'],
};

/** The hint for each unsupported keyword or module. */
export const UNSUPPORTED_HINTS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(UNSUPPORTED_MODULES).flatMap(([hint, names]) => names.map((name) => [name, hint])),
  ),
  roles: 'roles are not read: import their task files by import_tasks, and their variables by vars_files',
  include_role: 'roles are not read: import their task files by import_tasks',
  import_role: 'roles are not read: import their task files by import_tasks',
  include: 'it is gone from Ansible, too: write include_tasks or import_tasks',
  async: 'tasks are waited for; a connection that is lost meanwhile is told',
  poll: 'tasks are waited for',
  action: 'write the module itself as the key',
  local_action: 'write the module itself, with delegate_to: localhost',
  connection: 'how a host is reached stands in the inventory (ansible_connection)',
  remote_user: 'the user stands in the inventory (ansible_user)',
  port: 'the port stands in the inventory (ansible_port)',
  become_exe: BECOME_HINT,
  become_flags: BECOME_HINT,
  collections: 'modules are known by their names here',
  module_defaults: 'write the arguments at the tasks, or in a YAML anchor',
  throttle: 'use serial',
  order: 'hosts are in the order of the inventory',
  debugger: 'there is none',
  timeout: 'use the timeout of the module, or timeout(1)',
  delegate_facts: 'facts belong to the host of the task',
  gather_subset: 'only facts that are used are gathered',
  gather_timeout: 'only facts that are used are gathered',
  fact_path: 'only facts that are used are gathered',
  ...Object.fromEntries(
    ['with_nested', 'with_fileglob', 'with_sequence', 'with_subelements', 'with_together', 'with_indexed_items']
      .concat(['with_random_choice', 'with_lines', 'with_first_found', 'with_flattened', 'with_file', 'with_cartesian'])
      .map((name) => [name, LOOP_HINT]),
  ),
};
