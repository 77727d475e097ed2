/** Returns the alarms of `status` for a topology that is empty, so that only the directors' reports count. */
import { listAlarms } from '../../../src/controller/cluster/verify/select-findings.ts';
import { verifyState } from '../../../src/controller/cluster/verify/state-verification.ts';
import { loadConfig } from '../../controller/cluster/verify/director-views.ts';

const config = { ...loadConfig(), instances: [], services: [] };

export const collectClusterAlarms = (views) => listAlarms(verifyState(config, views), views);
