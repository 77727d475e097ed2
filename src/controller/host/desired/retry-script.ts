/**
 * The firewall rules of `retry_refused`. Linux refuses a SYN with a reset that has the flag ACK and the sequence number
 * 0. The rules drop those resets, except to directors, and only during the first seconds in which a port refuses. The
 * host itself keeps that time, so a dead service refuses its clients again whatever the directors do.
 */
import { type Family, getFamily } from '../../../model/address.ts';
import { renderRulesUnit } from './firewall-unit.ts';
import { type Digest, MANAGED_PATHS } from './managed-file.ts';
import type { RetrySettings, ServedPorts } from './restart-settings.ts';

export const RETRY_UNIT = 'lvs-retry.service';

const TABLE = 'inet lvs_retry';
const CHAIN = 'LVS-RETRY';
const JUMP = `POSTROUTING -p tcp --tcp-flags FIN,SYN,RST,ACK RST,ACK -j ${CHAIN}`;
/** One rule of each program has a comment with this text and the version of the rules. */
const LABEL_PREFIX = 'lvs-retry:';
const FAMILIES = {
  4: { ip: 'ip', mask: '0.0.0.0', sequence: '0>>22&0x3C@4' },
  6: { ip: 'ip6', mask: '::', sequence: '44' },
} as const;

function listFamilies({ ports }: RetrySettings): Family[] {
  return ([4, 6] as const).filter((family) => ports.some(({ address }) => getFamily(address) === family));
}

function selectFamily({ ports, directors, ...times }: RetrySettings, family: Family): RetrySettings {
  return {
    ...times,
    ports: ports.filter(({ address }) => getFamily(address) === family),
    directors: directors.filter((address) => getFamily(address) === family),
  };
}

function formatRange({ first, last }: ServedPorts, separator: string): string {
  return first === last ? `${first}` : `${first}${separator}${last}`;
}

/** The labels that the host lists once the rules are loaded, one for each address family. */
export function listRetryLabels(settings: RetrySettings, digest: Digest): string[] {
  const unlabelled = listFamilies(settings).map((family) =>
    renderIptablesRules(selectFamily(settings, family), family, ''),
  );
  const version = digest(`${renderNftRules(settings, [])}${unlabelled.join('')}`).slice(0, 12);
  return listFamilies(settings).map((family) => `${family}-${version}`);
}

/**
 * `closed` has the ports that keep refusing. The health checks keep a port there while no client comes. A port that was
 * not closed before is also `hidden` for a while. The priority is after source NAT, so that a container's reset has the
 * published address.
 */
function renderNftRules(settings: RetrySettings, labels: readonly string[]): string {
  const families = listFamilies(settings);
  const jumps = families.map((family, index) => {
    const comment = `comment "${LABEL_PREFIX}${labels[index] ?? ''}"`;
    return `    meta nfproto ipv${family} jump refusals${family} ${comment}\n`;
  });
  return `add table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
${families.map((family) => renderNftFamily(selectFamily(settings, family), family)).join('')}  chain refusals {
    oif lo return
${jumps.join('')}  }
  chain postrouting {
    type filter hook postrouting priority 200;
    tcp flags & (fin | syn | rst | ack) == rst | ack tcp sequence 0 jump refusals
  }
}
`;
}

function renderNftFamily({ ports, directors, hideS, quietS }: RetrySettings, family: Family): string {
  const { ip } = FAMILIES[family];
  const match = (address: string, own: ServedPorts): string =>
    `${ip} saddr ${address} tcp sport ${formatRange(own, '-')}`;
  const rules = new Set([
    ...ports.flatMap((own) => [own.address, own.rip].map((address) => `${match(address, own)} jump note${family}`)),
    ...directors.map((address) => `${ip} daddr ${address} return`),
    ...ports.map((own) => `${match(own.address, own)} tcp sport @hidden${family} counter drop`),
  ]);
  return `  set closed${family} { type inet_service; size 65535; flags dynamic, timeout; timeout ${quietS}s; }
  set hidden${family} { type inet_service; size 65535; flags dynamic, timeout; timeout ${hideS}s; }
  chain note${family} {
    tcp sport != @closed${family} update @hidden${family} { tcp sport }
    update @closed${family} { tcp sport }
  }
  chain refusals${family} {
${[...rules].map((rule) => `    ${rule}\n`).join('')}  }
`;
}

/** The mask makes one entry of a `recent` list stand for all addresses. */
function renderIptablesRules(settings: RetrySettings, family: Family, label: string): string {
  const { ports, directors, hideS, quietS } = settings;
  const { mask, sequence } = FAMILIES[family];
  const match = (address: string, own: ServedPorts): string => `-s ${address} -p tcp --sport ${formatRange(own, ':')}`;
  const list = (name: string, own: ServedPorts): string =>
    `-m recent --name lvs-${name}${family}-${formatRange(own, '-')} --mask ${mask}`;
  const note = (address: string, own: ServedPorts): string[] => [
    `${match(address, own)} ${list('closed', own)} ! --rcheck --seconds ${quietS} ${list('hidden', own)} --set`,
    `${match(address, own)} ${list('closed', own)} --set`,
  ];
  const rules = new Set([
    `-o lo -m comment --comment ${LABEL_PREFIX}${label} -j RETURN`,
    `-m u32 ! --u32 "${sequence}=0" -j RETURN`,
    ...ports.flatMap((own) => [own.address, own.rip].flatMap((address) => note(address, own))),
    ...directors.map((address) => `-d ${address} -j RETURN`),
    ...ports.map((own) => `${match(own.address, own)} ${list('hidden', own)} --rcheck --seconds ${hideS} -j DROP`),
  ]);
  return `*mangle\n:${CHAIN} - [0:0]\n${[...rules].map((rule) => `-A ${CHAIN} ${rule}\n`).join('')}COMMIT\n`;
}

export function renderRetryScript(settings: RetrySettings, digest: Digest): string {
  const labels = listRetryLabels(settings, digest);
  const families = listFamilies(settings);
  const unused = ([4, 6] as const).filter((family) => !families.includes(family));
  const printers = families.map(
    (family, index) => `rules${family}() {
  cat <<'RULES'
${renderIptablesRules(selectFamily(settings, family), family, labels[index] ?? '')}RULES
}
`,
  );
  const loads = families.map((family) => {
    const program = `${FAMILIES[family].ip}tables`;
    return `  load ${program} rules${family} 2>/dev/null || load ${program}-legacy rules${family} || return 1\n`;
  });
  return `#!/bin/sh
# Makes clients try again while a port of this realserver has just closed. \`start\` loads the rules. \`stop\` removes them.
PATH=/usr/sbin:/usr/bin:/sbin:/bin

load_nftables() {
  nft -f - <<'RULES'
${renderNftRules(settings, labels)}RULES
}
${printers.join('')}load() { # PROGRAM RULES: loads the rules with a variant of iptables
  "$2" | "$1-restore" -w --noflush || return 1
  "$1" -w -t mangle -C ${JUMP} 2>/dev/null ||
    "$1" -w -t mangle -A ${JUMP}
}
unload() { # FAMILY...: removes the rules of iptables
  for family; do
    for program in "\${family}tables" "\${family}tables-legacy"; do
      "$program-save" 2>/dev/null | grep -q '^:${CHAIN} ' || continue
      while "$program" -w -t mangle -D ${JUMP} 2>/dev/null; do :; done
      "$program" -w -t mangle -F ${CHAIN} && "$program" -w -t mangle -X ${CHAIN} || return 1
    done
  done
}

start() {
  if load_nftables 2>/dev/null; then
    unload ip ip6
    return
  fi
${loads.join('')}  unload ${unused.map((family) => FAMILIES[family].ip).join(' ')}
}

stop() {
  ! nft list table ${TABLE} >/dev/null 2>&1 || nft delete table ${TABLE} || return 1
  unload ip ip6
}

case \${1:-} in
  start | stop) "$1" ;;
  *)
    echo "usage: $0 start|stop" >&2
    exit 64
    ;;
esac
`;
}

/** Prints the labels of the loaded rules. Without any, it prints whether the host could load them. */
export const RETRY_QUERY = `{ nft list chain ${TABLE} refusals || for v in iptables ip6tables; do $v-save; $v-legacy-save; done; } 2>/dev/null |
  sed -n 's/.*${LABEL_PREFIX}\\([^ "]*\\).*/label \\1/p' | grep . ||
  nft -c 'table ${TABLE} { set s { type inet_service; flags dynamic, timeout; }; chain c { tcp sport @s drop; }; }' 2>/dev/null ||
  { command -v iptables-restore >/dev/null && { [ -d /proc/net/xt_recent ] || modprobe -nqa xt_recent xt_u32; }; } 2>/dev/null ||
  echo unable`;

/** The rules stay when the unit stops, because they are needed while a shutdown stops the application. */
export function renderRetryUnit(): string {
  return renderRulesUnit('LVS realserver: clients try again while a port is closed', MANAGED_PATHS.retryScript, 'kept');
}
