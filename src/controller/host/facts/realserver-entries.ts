/** Reads the entries of a director's IPVS connection table that lead to the given realserver addresses. */
import type { Address } from '../../../model/address.ts';
import { type ConnectionEntry, parseConnectionEntry, toKernelAddress } from '../../../model/ipvs-connection.ts';
import { buildTableSearch } from './connection-table.ts';
import type { Fact } from './host-fact-interface.ts';
import { type Listing, parseGrepOutput } from './limited-grep.ts';

const MAX_SECONDS = 10;

export const realserverEntriesFact: Fact<readonly Address[], Listing<ConnectionEntry>> = {
  name: 'connection entries',
  script: (addresses) => buildTableSearch(`^([^ ]+ +){5}(${addresses.map(toKernelAddress).join('|')}) `, MAX_SECONDS),
  parse: (printed) => parseGrepOutput(printed, parseConnectionEntry),
};
