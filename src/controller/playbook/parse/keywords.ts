/** The supported playbook keywords, and hints for the Ansible keywords and modules that lvsctl does not support. */
import { LOOP_KEYWORDS } from '../definition/playbook.ts';

/**
 * The keywords that tasks, blocks and includes all accept. Plays accept them too, except `when`, `delegate_to` and
 * `run_once`. A task inherits the settings of its enclosing block.
 */
export const SHARED_KEYWORDS = [
  'name',
  'when',
  'tags',
  'vars',
  'environment',
  'become',
  'become_user',
  'become_method',
  'remote_user',
  'connection',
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
  ...LOOP_KEYWORDS,
  'loop_control',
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

/** The way to run a playbook that needs more than the supported subset of Ansible. */
export const REAL_ANSIBLE_HINT = `use Ansible itself: lvsctl maintain HOSTS --local 'ansible-playbook PLAYBOOK --limit "$LVS_HOSTS"'`;

const BECOME_HINT = 'set ansible_become_method in the inventory';
const LOOP_HINT = 'use loop with a filter (loop: "{{ … }}")';

/** The Ansible modules that lvsctl does not support. Each key is the hint that tells the user what to use instead. */
const UNSUPPORTED_MODULES: Readonly<Record<string, readonly string[]>> = {
  'use the package module': ['apk', 'zypper', 'pacman', 'dnf5'],
  'use the service module': ['sysvinit', 'openrc'],
  'use the lineinfile, copy or template module': ['blockinfile', 'replace', 'assemble', 'ini_file'],
  'use the uri module with dest': ['get_url'],
  'use the command module with changed_when or creates': [
    'pip',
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
  'use the copy module, which also copies directories': ['synchronize'],
  'lvsctl cannot download files; use the command module with register': ['fetch'],
  'use the wait_for_connection module': ['ping'],
  'facts are gathered automatically when the playbook uses them': [
    'setup',
    'gather_facts',
    'package_facts',
    'service_facts',
  ],
  'define hosts and groups in the inventory': ['add_host', 'group_by'],
  'use vars_files': ['include_vars'],
};

export const UNSUPPORTED_HINTS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(UNSUPPORTED_MODULES).flatMap(([hint, names]) => names.map((name) => [name, hint])),
  ),
  roles: "load the role's tasks with import_tasks and its variables with vars_files",
  include_role: "load the role's tasks with import_tasks",
  import_role: "load the role's tasks with import_tasks",
  include: 'Ansible has also removed it; use include_tasks or import_tasks',
  async: 'lvsctl always waits for a task to finish, and reports a lost connection',
  poll: 'lvsctl always waits for a task to finish',
  action: 'use the module name as the key',
  local_action: 'use the module name as the key, and add delegate_to: localhost',
  port: 'set ansible_port in the inventory',
  become_exe: BECOME_HINT,
  become_flags: BECOME_HINT,
  collections: 'remove it; the built-in modules are always available by name',
  module_defaults: 'set the arguments on each task, or share them with a YAML anchor',
  throttle: 'use serial',
  order: 'hosts always run in inventory order',
  debugger: 'lvsctl has no playbook debugger',
  timeout: "use the module's timeout argument, or the timeout(1) command",
  delegate_facts: 'facts are always stored for the host that the task belongs to, not for the delegate_to host',
  gather_subset: 'lvsctl gathers a fixed set of facts, and only if the playbook uses them',
  gather_timeout: 'lvsctl gathers a fixed set of facts, and only if the playbook uses them',
  fact_path: 'lvsctl gathers a fixed set of facts, and only if the playbook uses them',
  ...Object.fromEntries(
    ['with_nested', 'with_fileglob', 'with_sequence', 'with_subelements', 'with_together', 'with_indexed_items']
      .concat(['with_random_choice', 'with_lines', 'with_first_found', 'with_flattened', 'with_file', 'with_cartesian'])
      .map((name) => [name, LOOP_HINT]),
  ),
};
