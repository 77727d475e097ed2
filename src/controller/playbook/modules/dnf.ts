/** The `dnf` and `yum` modules install, upgrade or remove RPM packages. Each uses the other program if its own is missing. */
import { defineHostModule, type Module } from '../definition/module.ts';
import { buildPackageScript, PACKAGE_STATES, toPackageResult } from '../host-scripts/manage-packages.ts';

const ACTIONS = ['name', 'update_cache', 'autoremove'];

export const dnf = defineRpmModule('dnf', 'yum');
export const yum = defineRpmModule('yum', 'dnf');

function defineRpmModule(program: string, fallback: string): Module {
  return defineHostModule({
    name: program,
    arguments: {
      /** The packages. With `state: latest`, the name `*` upgrades all installed packages. */
      name: { type: 'list', aliases: ['pkg'] },
      /** The default is `present`, or `absent` with `autoremove`. */
      state: { type: 'str', choices: PACKAGE_STATES },
      update_cache: { type: 'bool', default: false, aliases: ['expire-cache'] },
      /** With `state: latest`, does not install a missing package. */
      update_only: { type: 'bool', default: false },
      security: { type: 'bool', default: false },
      bugfix: { type: 'bool', default: false },
      exclude: { type: 'list', default: [] },
      enablerepo: { type: 'list', default: [] },
      disablerepo: { type: 'list', default: [] },
      autoremove: { type: 'bool', default: false },
    },
    conflict: (written) => (ACTIONS.some((key) => written.has(key)) ? null : `requires one of ${ACTIONS.join(', ')}`),
    step({ name = [], autoremove, state = autoremove ? 'absent' : 'present', ...args }) {
      const isLatest = state === 'latest';
      if (autoremove && state !== 'absent' && state !== 'removed') return 'autoremove requires state: absent';
      const options = [
        (['disablerepo', 'enablerepo', 'exclude'] as const).flatMap((key) =>
          args[key].map((item) => `--${key}=${item}`),
        ),
        // dnf removes unused dependencies by default, but Ansible does so only with autoremove.
        `--setopt=clean_requirements_on_remove=${Number(autoremove)}`,
      ];
      return buildPackageScript({
        managers: [program, fallback],
        names: name,
        state,
        updateCache: args.update_cache,
        onlyUpgrade: isLatest && args.update_only,
        autoremove,
        options: options.flat(),
        filters: (['security', 'bugfix'] as const).filter((kind) => isLatest && args[kind]).map((kind) => `--${kind}`),
      });
    },
    result: toPackageResult,
  });
}
