import type { Scenario } from './scenario.ts'
import { chatOutage } from './scenarios/chat-outage.ts'
import { forger } from './scenarios/forger.ts'
import { hostileInput } from './scenarios/hostile-input.ts'
import { kill } from './scenarios/kill.ts'
import { proxmoxFaults } from './scenarios/proxmox-faults.ts'

/** In the order of the table. */
export const scenarios: readonly Scenario[] = [kill, proxmoxFaults, chatOutage, forger, hostileInput]
