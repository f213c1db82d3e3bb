import type { Scenario } from './scenario.ts'
import { hosts } from './scenarios/hosts.ts'
import { kill } from './scenarios/kill.ts'
import { rollback } from './scenarios/rollback.ts'
import { sentinel } from './scenarios/sentinel.ts'

/** In the order of the table. */
export const scenarios: readonly Scenario[] = [kill, rollback, sentinel, hosts]
