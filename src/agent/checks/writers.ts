/** Shares the writer of each service with `one_writer` with the peers, and remembers it across a reboot. */

import { createHash } from 'node:crypto';
import * as z from 'zod/mini';
import { dictionary } from '../../model/config/field-schemas.ts';
import { groupByWriter } from '../../model/config/shared-writers.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { memoize } from '../../model/memoize.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { isInContact, type Peer } from '../peer-sync/peer-state.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { NO_CHOICE, type WriterChoice, type WriterFacts, type WriterState } from './health/one-writer.ts';
import { identifyWriter } from './realserver-state-cache.ts';

export interface WritersOptions extends Runtime {
  readonly stateFolder: string;
  readonly view: { readonly stored: StoredConfig | null; readonly peers: { readonly all: readonly Peer[] } };
  /** Returns the names of the services for which this director has clients. */
  readonly listServed: () => ReadonlySet<string>;
}

type Choices = Readonly<Record<string, WriterChoice>>;
type SharedFacts = Omit<WriterFacts, 'onTrial'>;

/** The ID is the same after a rename, and after a change of the realservers or of the firewall mark. */
const toId = memoize(({ listen: [first], mark }: ServiceConfig) =>
  createHash('sha256')
    .update(first === undefined ? `${mark}` : `${first.protocol} ${first.address} ${first.port}`)
    .digest('base64url')
    .slice(0, 8),
);

/** Returns the services that share the writer of each service, which is among them, by its ID. */
const indexGroups = memoize(
  ({ config }: StoredConfig) =>
    new Map(groupByWriter(config.services).flatMap((group) => group.map((service) => [toId(service), group]))),
);

const listMemberIds = memoize((service: ServiceConfig) =>
  service.realservers.map((own) => identifyWriter(service, own)),
);

/** A realserver has another ID in each address family. Services that share a writer list it in the same place. */
function translate(writer: string | null, from: ServiceConfig, to: ServiceConfig): string | null {
  return from === to ? writer : (listMemberIds(to)[listMemberIds(from).indexOf(writer ?? '')] ?? null);
}

function findTieBreakers(service: ServiceConfig, group: readonly ServiceConfig[]): WriterFacts['tieBreakers'] {
  const first = group.reduce((best, own) => (toId(own) < toId(best) ? own : best));
  return new Map(
    first === service ? [] : listMemberIds(service).map((id) => [id, translate(id, service, first) ?? id]),
  );
}

/** A note is `SERVICE TERM WRITER FLAGS`. The flag `c` stands for `hasClients`, and `v` for `vouches`. */
const parseNotes = memoize(
  (notes: readonly string[]) =>
    new Map(
      notes.map((note) => {
        const [id, term, writer, flags = ''] = note.split(' ');
        const choice = { term: Number(term) || 0, writer: writer || null };
        return [id, { ...choice, hasClients: flags.includes('c'), vouches: flags.includes('v') }];
      }),
    ),
);

export class Writers {
  readonly #options: WritersOptions;
  readonly #file: StateFile<Choices>;
  #saved: Choices;
  /** The states that the IPVS table has followed. */
  #installed: ReadonlyMap<ServiceConfig, WriterState> = new Map();
  #lastFacts = '[]';

  constructor(options: WritersOptions) {
    this.#options = options;
    this.#file = new StateFile<Choices>(options, {
      path: `${options.stateFolder}/writers.json`,
      name: 'writers',
      schema: dictionary(z.object({ term: z.int(), writer: z.nullable(z.string()) })),
      entryDepth: 1,
      consequence: 'the writer of a service can change if no other director knows it',
    });
    this.#saved = this.#file.read() ?? {};
  }

  /** @param serving - the ID of the only realserver with a weight. The table is newer than a file on a full disk. */
  createState(service: ServiceConfig, serving: string | null): WriterState {
    const saved = this.#saved[toId(service)] ?? NO_CHOICE;
    const choice = serving === null || serving === saved.writer ? saved : { term: 0, writer: serving };
    return { choice, selected: serving, vouches: false };
  }

  /** Returns a function that says what the directors do with a service at this moment. */
  readFacts(): (service: ServiceConfig) => SharedFacts {
    const { clock, view, listServed } = this.#options;
    const [served, peers] = [listServed(), view.peers.all.filter((peer) => isInContact(peer, clock.now()))];
    const here = { notes: parseNotes(this.notes), hears: true };
    const elsewhere = peers.flatMap(({ lastMessage: message }) =>
      message?.writers ? { notes: parseNotes(message.writers), hears: !message.isRecipientUnheard } : [],
    );
    return (service) => {
      const found = view.stored && indexGroups(view.stored).get(toId(service));
      const group = found?.includes(service) ? found : [service];
      const listNotes = (sharing: ServiceConfig): WriterFacts['peers'] =>
        (sharing === service ? elsewhere : [here, ...elsewhere]).flatMap(({ notes, hears }) => {
          const note = notes.get(toId(sharing));
          if (note === undefined) return [];
          return {
            ...note,
            writer: translate(note.writer, sharing, service),
            hears,
            isOtherService: sharing !== service,
          };
        });
      return {
        hasClients: served.has(service.name),
        peers: group.flatMap(listNotes),
        tieBreakers: findTieBreakers(service, group),
      };
    };
  }

  /** Whether the facts have changed since the last call. */
  hasNews(): boolean {
    const before = this.#lastFacts;
    this.#lastFacts = JSON.stringify(
      this.#installed.size === 0 ? [] : [...this.#installed.keys()].map(this.readFacts()),
    );
    return this.#lastFacts !== before;
  }

  /**
   * Call this when the IPVS table has followed the states.
   * @returns whether the peers must be told
   */
  install(states: ReadonlyMap<ServiceConfig, WriterState>): boolean {
    const before = this.notes.join();
    this.#installed = states;
    return this.notes.join() !== before;
  }

  /** Keeps the saved writer of a service that has not been evaluated, because the table or the configuration is unreadable. */
  save(): void {
    const { stored } = this.#options.view;
    if (stored === null) return;
    const installed = [...this.#installed].map(([service, { choice }]) => [toId(service), choice] as const);
    const kept = Object.entries(this.#saved).filter(([id]) => indexGroups(stored).has(id));
    const choices = Object.fromEntries([...kept, ...installed]);
    if (JSON.stringify(choices) === JSON.stringify(this.#saved)) return;
    this.#saved = choices;
    this.#file.write(choices);
  }

  get notes(): string[] {
    const served = this.#installed.size === 0 ? undefined : this.#options.listServed();
    return [...this.#installed].map(([service, { choice, vouches }]) => {
      const flags = `${served?.has(service.name) ? 'c' : ''}${vouches ? 'v' : ''}`;
      return `${toId(service)} ${choice.term} ${choice.writer ?? ''} ${flags}`;
    });
  }
}
