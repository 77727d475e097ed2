/**
 * The script for the owner of an unmanaged Linux realserver. It contains the boot script of a managed realserver, and
 * installs it under a name that lvsctl does not manage, so that no apply or destroy removes it.
 */
import { type OwnerSetup, renderOwnerComment } from './owner-setup.ts';
import { renderRealserverScript } from './realserver-boot-script.ts';
import { BOOT_ORDER } from './realserver-unit.ts';
import { needsRouteWatcher } from './route-watcher.ts';

const USAGE = [
  'Run it as root with one of these arguments. You can repeat each of them.',
  '  start     applies the settings until the next reboot (default)',
  '  enable    applies the settings, and installs a systemd unit that applies them at every boot',
  '  disable   removes that unit, but keeps the running settings',
  '  stop      removes the VIPs and routes; sysctls and the devices tunl0 and ip6tnl0 stay until the next reboot',
  'To undo everything, run disable and then stop. After a change of the topology, run enable with the new script.',
];

export function renderLinuxOwnerScript(setup: OwnerSetup): string {
  if (!setup.hasSettings)
    return `#!/bin/sh\n${renderOwnerComment(setup, ['This host needs no VIP, tunnel or route.'])}\n`;
  const { hostWide, ...replyRoute } = setup.placed.returnRoute ?? {};
  // A script that changed the default route could cut off the session that runs it.
  const returnRoute = 'via' in replyRoute ? replyRoute : null;
  const gatewayStep = hostWide ? [`Make ${returnRoute?.via} the default gateway (gateway.scope: host).`] : [];
  const name = `lvs-realserver-${setup.cluster}`;
  const script = `/usr/local/sbin/${name}`;
  return `#!/bin/sh
${renderOwnerComment({ ...setup, manualSteps: [...setup.manualSteps, ...gatewayStep] }, USAGE)}
set -eu
script=${script}
unit=${name}.service

print_script() {
  cat <<'END_OF_SCRIPT'
${renderRealserverScript({ ...setup.placed, returnRoute }, setup.sysctls)}END_OF_SCRIPT
}

print_unit() {
  cat <<'END_OF_UNIT'
${renderUnit(setup, script)}END_OF_UNIT
}

${ACTIONS}`;
}

/**
 * The unit has no ExecStop, so that it can be replaced or removed while the host serves clients. `watch` repeats a
 * `start` that has failed.
 */
function renderUnit({ cluster, placed }: OwnerSetup, script: string): string {
  const service = needsRouteWatcher(placed)
    ? `ExecStartPre=-/bin/sh ${script} start\nExecStart=/bin/sh ${script} watch\nRestart=always\nRestartSec=5`
    : `Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh ${script} start`;
  return `[Unit]
Description=LVS realserver of cluster ${cluster}: VIPs, tunnels and return routes
${BOOT_ORDER}

[Service]
${service}
TimeoutStartSec=90

[Install]
WantedBy=multi-user.target
`;
}

const ACTIONS = `fail() {
  echo "$1" >&2
  exit 1
}

run() { # ACTION
  sh -c "$(print_script)" "$script" "$1" || fail "$1 failed; see the errors above, and check that the gateway of a NAT service is on a local network"
}

enable_unit() {
  mkdir -p "\${script%/*}"
  print_script >"$script.new"
  chmod 755 "$script.new"
  # Remove the settings of an earlier version, which may have other VIPs.
  if [ -e "$script" ] && [ "$(cat "$script")" != "$(cat "$script.new")" ]; then
    [ ! -d /run/systemd/system ] || systemctl stop "$unit" || :
    sh "$script" stop
  fi
  mv "$script.new" "$script"
  run start
  [ -d /run/systemd/system ] || fail "the settings are applied, but this host has no systemd; make it run at boot: $script start"
  print_unit >"/etc/systemd/system/$unit.new"
  mv "/etc/systemd/system/$unit.new" "/etc/systemd/system/$unit"
  systemctl daemon-reload
  systemctl enable --now --quiet "$unit"
}

disable_unit() {
  if [ -e "/etc/systemd/system/$unit" ]; then
    systemctl disable --now --quiet "$unit"
    rm "/etc/systemd/system/$unit"
    systemctl daemon-reload
  fi
  rm -f "$script"
}

[ "$(id -u)" = 0 ] || fail 'run this script as root'
case \${1:-start} in
  start) run start ;;
  enable) enable_unit ;;
  disable) disable_unit ;;
  stop)
    [ ! -e "/etc/systemd/system/$unit" ] || systemctl stop "$unit"
    run stop
    ;;
  *)
    echo "usage: $0 start|enable|disable|stop" >&2
    exit 64
    ;;
esac
`;
