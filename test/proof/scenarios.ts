/**
 * Lists the scenarios of the proof suite (`npm run proof`). Each injects one kind of fault and checks that Quorum
 * copes.
 */
import type { Scenario } from './scenario.ts'
import { cancelledJobs } from './scenarios/cancelled-jobs.ts'
import { chatOutage } from './scenarios/chat-outage.ts'
import { doubtfulReads } from './scenarios/doubtful-reads.ts'
import { failedJobs } from './scenarios/failed-jobs.ts'
import { forger } from './scenarios/forger.ts'
import { hostileInput } from './scenarios/hostile-input.ts'
import { hosts } from './scenarios/hosts.ts'
import { kill } from './scenarios/kill.ts'
import { outages } from './scenarios/outages.ts'
import { powerCut } from './scenarios/power-cut.ts'
import { properties } from './scenarios/properties.ts'
import { proxmoxFaults } from './scenarios/proxmox-faults.ts'
import { redisFailover } from './scenarios/redis-failover.ts'
import { rollback } from './scenarios/rollback.ts'
import { sentinel } from './scenarios/sentinel.ts'
import { sequences } from './scenarios/sequences.ts'
import { sites, slowCluster } from './scenarios/sites.ts'

/** The scenarios in the order of the results table. */
export const scenarios: readonly Scenario[] = [
  kill,
  powerCut,
  rollback,
  sentinel,
  redisFailover,
  hosts,
  proxmoxFaults,
  doubtfulReads,
  failedJobs,
  cancelledJobs,
  sequences,
  outages,
  chatOutage,
  forger,
  hostileInput,
  sites,
  slowCluster,
  properties,
]
