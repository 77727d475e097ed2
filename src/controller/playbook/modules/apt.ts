/** The `apt` module installs, upgrades or removes packages with apt-get. It keeps changed configuration files. */
import { defineHostModule } from '../definition/module.ts';
import {
  buildPackageScript,
  DEFAULT_LOCK_TIMEOUT_SECONDS,
  PACKAGE_STATES,
  toPackageResult,
} from '../host-scripts/manage-packages.ts';

const ACTIONS = ['name', 'upgrade', 'update_cache', 'cache_valid_time', 'autoremove', 'autoclean'];
const UPGRADES = { no: undefined, yes: 'safe', safe: 'safe', full: 'dist', dist: 'dist' } as const;

export const apt = defineHostModule({
  name: 'apt',
  arguments: {
    /** The packages, as `NAME` or `NAME=VERSION`. With `state: latest`, the name `*` is the same as `upgrade: safe`. */
    name: { type: 'list', aliases: ['pkg', 'package'] },
    state: { type: 'str', choices: PACKAGE_STATES, default: 'present' },
    /** Upgrades all installed packages. `full` and `dist` may also remove packages; `yes` and `safe` do not. */
    upgrade: { type: 'str', choices: ['no', 'yes', 'safe', 'full', 'dist'], default: 'no' },
    update_cache: { type: 'bool', default: false, aliases: ['update-cache'] },
    /** Updates the package lists if they are older than this number of seconds. */
    cache_valid_time: { type: 'int', default: 0 },
    only_upgrade: { type: 'bool', default: false },
    install_recommends: { type: 'bool', aliases: ['install-recommends'] },
    default_release: { type: 'str', aliases: ['default-release'] },
    purge: { type: 'bool', default: false },
    autoremove: { type: 'bool', default: false },
    autoclean: { type: 'bool', default: false },
    /** Has no effect, because lvsctl always uses apt-get. */
    force_apt_get: { type: 'bool', default: false },
    /** The number of seconds to wait for another program that installs packages or updates the package lists. */
    lock_timeout: { type: 'int', default: DEFAULT_LOCK_TIMEOUT_SECONDS },
  },
  conflict(written) {
    if (written.has('name') && written.has('upgrade')) return 'accepts name or upgrade, but not both';
    return ACTIONS.some((key) => written.has(key)) ? null : `requires one of ${ACTIONS.join(', ')}`;
  },
  step({ name = [], state, upgrade, install_recommends, default_release, purge, autoremove, ...args }) {
    const options = [
      install_recommends === undefined ? [] : ['-o', `APT::Install-Recommends=${install_recommends}`],
      default_release === undefined ? [] : ['-o', `APT::Default-Release=${default_release}`],
      purge ? ['-o', 'APT::Get::Purge=true'] : [],
      autoremove ? ['-o', 'APT::Get::AutomaticRemove=true'] : [],
      args.only_upgrade ? ['-o', 'APT::Get::Only-Upgrade=true'] : [],
    ];
    return buildPackageScript({
      managers: ['apt-get'],
      names: name,
      state,
      updateCache: args.update_cache || args.cache_valid_time > 0,
      cacheValidSeconds: args.cache_valid_time,
      upgrade: UPGRADES[upgrade],
      onlyUpgrade: args.only_upgrade,
      purge,
      autoremove,
      autoclean: args.autoclean,
      options: options.flat(),
      lockTimeoutSeconds: args.lock_timeout,
    });
  },
  result: toPackageResult,
});
