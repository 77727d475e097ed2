/** Imports the services of an IPVS table that keepalived.conf does not define. */

import { REALSERVER_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import type { Origin } from '../../editable-yaml-tree.ts';
import type { IpvsTable } from '../../ipvsadm/compare-tables.ts';
import { formatListener, type IpvsDestination, type IpvsService } from '../../ipvsadm/parse-rules.ts';
import { createKeyWriter } from '../export/key-writer.ts';
import { UnsupportedSettings } from '../export/unsupported-settings.ts';
import { DEFAULT_SCRIPT_USER } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import { buildServices, formatListen, type KeepalivedService } from './keepalived-service.ts';
import type { Statement } from './statement-parser.ts';
import { parseVirtualServer } from './virtual-server-block.ts';

export function importTableServices(
  { services, isComplete }: IpvsTable,
  configured: readonly KeepalivedService[],
  notes: ImportNotes,
): KeepalivedService[] {
  const known = new Set(
    configured.flatMap(({ mark, listen }): readonly unknown[] => (mark === null ? listen : [mark])),
  );
  const isKnown = ({ listener }: IpvsService): boolean =>
    known.has('mark' in listener ? listener.mark : formatListen(listener, listener.protocol));
  return services
    .filter((service) => !isKnown(service))
    .flatMap((service) => {
      const { at, listener, destinations } = service;
      const what = formatListener(listener);
      if (destinations.length === 0) {
        notes.add('lost', at, what, 'the service has no realservers');
        return [];
      }
      notes.add(
        'decide',
        at,
        what,
        'the service is imported from IPVS rules, so it has no health checks; add `checks`',
      );
      if (!isComplete) notes.add('lost', at, what, INCOMPLETE_REASON);
      const context = { groups: new Map(), scriptUser: DEFAULT_SCRIPT_USER, table: [] };
      const block = parseVirtualServer(toVirtualServer(service), context, notes);
      return block === undefined ? [] : buildServices([block], new Set(), notes);
    });
}

const INCOMPLETE_REASON =
  'without ipvsadm, the persistence settings, flags, thresholds and tunnels cannot be read; install ipvsadm and import again';

/** Describes the service in keepalived's terms, so that both formats share one conversion. */
function toVirtualServer(service: IpvsService): Statement {
  const { at, listener, scheduler, flags, persistenceSeconds, netmask, engine, onePacket, destinations } = service;
  const [method = ''] = destinations.map(formatMethod);
  const settings = [
    `lvs_sched ${scheduler}`,
    `lvs_method ${method}`,
    ...flags,
    ...('protocol' in listener ? [`protocol ${listener.protocol}`] : []),
    ...(persistenceSeconds === null ? [] : [`persistence_timeout ${persistenceSeconds}`]),
    ...(netmask === null ? [] : [`persistence_granularity ${netmask}`]),
    ...(engine === null ? [] : [`persistence_engine ${engine}`]),
    ...(onePacket ? ['ops'] : []),
  ];
  const name = 'mark' in listener ? `fwmark ${listener.mark}` : `${listener.address} ${listener.port}`;
  return toStatement(`virtual_server ${name}`, at, [
    ...settings.map((text) => toStatement(text, at)),
    ...destinations.map((destination) => toRealServer(destination, method)),
  ]);
}

function toRealServer(destination: IpvsDestination, serviceMethod: string): Statement {
  const { at, address, port, weight } = destination;
  const method = formatMethod(destination);
  const settings = [
    `weight ${weight}`,
    ...createKeyWriter(REALSERVER_KEYWORDS, destination, '', new UnsupportedSettings())(),
    ...(method === serviceMethod ? [] : [`lvs_method ${method}`]),
  ];
  return toStatement(
    `real_server ${address} ${port ?? 0}`,
    at,
    settings.map((text) => toStatement(text, at)),
  );
}

function formatMethod({ mode, tunnel }: IpvsDestination): string {
  return `${mode.toUpperCase()} ${tunnel}`.trimEnd();
}

function toStatement(text: string, at: Origin, block: readonly Statement[] | null = null): Statement {
  return { words: text.split(' '), text, at, block };
}
