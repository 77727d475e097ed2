/**
 * A test host that can be changed safely: an sshd with its own processes and its own /run, whose root is an overlay of
 * this machine's root. All writes go to the upper layer, which therefore lists the changes. The home directory is
 * empty, and the host always identifies itself as Debian 12. It shares /tmp and the network with the test.
 */
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Sshd, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { untilCallerEnds, WITH_OWN_PROC } from '../sandbox/sandbox.ts';

export interface OverlayHost {
  readonly sshd: Sshd;
  /** Maps each changed path to a description of its mode, owner and content. */
  listChanges(): ReadonlyMap<string, string>;
  stop(): Promise<void>;
}

const MOUNT_SCRIPT = `set -e
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"
for name in proc sys dev tmp; do mount --rbind "/$name" "$1/root/$name"; done
mount -t tmpfs -o mode=755 none "$1/root/run"
mkdir "$1/root/run/sshd"
mount --bind "$1/home" "$1/root/root"
for name in debian_version os-release; do mount --bind "$1/$name" "$1/root/etc/$name"; done
folder=$1 root=$1/root more=$2
shift 2
eval "$more"
exec chroot "$root" "$@"`;

export interface OverlayOptions {
  /** Shell commands to run before sshd starts. `$folder` is the host's temporary folder and `$root` its future root. */
  readonly setupScript?: string;
  /** Lines for sshd_config. */
  readonly config?: readonly string[];
}

export async function startOverlayHost({ setupScript = '', config = [] }: OverlayOptions = {}): Promise<OverlayHost> {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-overlay-'));
  for (const name of ['upper', 'work', 'root', 'home']) mkdirSync(join(folder, name));
  writeFileSync(join(folder, 'debian_version'), '12.5\n');
  writeFileSync(join(folder, 'os-release'), 'ID=debian\nNAME="Debian GNU/Linux"\nVERSION_ID="12"\n');
  const namespaces = ['--mount', '--uts', '--pid', '--fork', '--kill-child', WITH_OWN_PROC];
  const wrap = untilCallerEnds(['unshare', ...namespaces, 'sh', '-c', MOUNT_SCRIPT, 'sh', folder, setupScript]);
  const sshd = await startSshd({ wrap, config });
  return {
    sshd,
    listChanges: () => new Map(listLayerEntries(join(folder, 'upper'), '')),
    stop: async () => {
      await sshd.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

function listLayerEntries(root: string, path: string): [string, string][] {
  return readdirSync(join(root, path)).flatMap((name): [string, string][] => {
    const at = `${path}/${name}`;
    const { mode, uid, gid, nlink } = lstatSync(join(root, at));
    const modeAndOwner = `${(mode & 0o7777).toString(8)} ${uid}:${gid}`;
    const kind = mode & 0o170000;
    if (kind === 0o040000) return [[`${at}/`, modeAndOwner], ...listLayerEntries(root, at)];
    if (kind === 0o120000) return [[at, `→ ${readlinkSync(join(root, at))}`]];
    // overlayfs marks a deleted file with a character device (a whiteout).
    if (kind === 0o020000) return [[at, 'gone']];
    return [[at, `${modeAndOwner} ${nlink > 1 ? 'linked ' : ''}${readFileSync(join(root, at), 'latin1')}`]];
  });
}
