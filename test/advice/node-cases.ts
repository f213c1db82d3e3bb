/**
 * The cases of `why NODE`. The cause of a past outage stays true, so those cases check that the card's further
 * commands answer. The others are the states in which a node is missing now.
 */
import type { OutageCause } from '../../src/cluster/nodes/logs/verdict.ts'
import { cutNetwork, healNetwork, resetNode, shutDown } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { exhaustMemory, hangNetworkCard, splitNetwork } from '../../src/simulator/faults/node-faults.ts'
import { writeLog } from '../../src/simulator/logs/journal.ts'
import { kernel } from '../../src/simulator/logs/kernel-messages.ts'
import type { SimCluster, SimNode } from '../../src/simulator/model/model.ts'
import type { AdviceCase } from './follow.ts'
import type { AdviceSite } from './site.ts'

const ask = 'why pve2'

/** Lets the fault strike pve2, which has an HA guest, and brings the node back after `seconds`. */
const afterOutage = (
  fault: (sim: SimCluster, node: SimNode, site: AdviceSite) => unknown,
  seconds = 200,
): AdviceCase => ({
  async arrange(site) {
    await site.add('ha')
    await fault(site.sim, site.node('pve2'), site)
    await site.pass(seconds)
    healNetwork(site.sim, site.node('pve2'))
    await site.restore('pve2', 300)
  },
  ask,
  ends: 'stays',
})

const afterLogLine = (text: string): AdviceCase =>
  afterOutage((sim, node, site) => {
    writeLog({ sim, node }, [kernel(text)])
    return site.cut('pve2', 0)
  })

/**
 * Three causes have no case. Only the watcher judges `cut-off` and `kept-running`, for an incident, and `unread` needs
 * a node that answers every request except those for its log.
 */
export const outageCases: Record<Exclude<OutageCause, 'cut-off' | 'kept-running' | 'unread'>, AdviceCase> = {
  'self-fenced': afterOutage(cutNetwork),
  watchdog: afterOutage(resetNode),
  'hung-nic': afterOutage(hangNetworkCard),
  'out-of-memory': afterOutage(exhaustMemory),
  'kernel-panic': afterLogLine('Kernel panic - not syncing: Fatal exception in interrupt'),
  shutdown: afterOutage((sim, node) => shutDown(sim, node, 'shutdown')),
  reboot: afterOutage((sim, node) => shutDown(sim, node, 'reboot')),
  'log-ends': afterOutage((_sim, _node, site) => site.cut('pve2', 0)),
  ambiguous: afterLogLine('BUG: unable to handle page fault for address: ffffffffc0a8b000'),
  'no-log': afterOutage(async (_sim, node, site) => {
    await site.cut('pve2', 0)
    node.journal!.entries.length = 0
  }),
  'no-privilege': {
    ...afterOutage(async (_sim, _node, site) => {
      await site.cut('pve2', 0)
      site.config.access.roles.set('QuorumLogs', new Set())
    }),
    byHand: {
      says: /Give Quorum the missing privilege/,
      act: (site) => site.config.access.roles.set('QuorumLogs', new Set(['Sys.Syslog'])),
    },
    ends: 'gone',
  },
}

/** The present states of a node, by a pattern of the card's title. */
export const nodeStateCases: [RegExp, AdviceCase][] = [
  [
    /Node pve2 (is|has been) offline/,
    {
      async arrange(site) {
        await site.add('running', { onboot: 1 })
        await site.cut('pve2', 30)
      },
      ask,
      ends: 'runs',
    },
  ],
  [
    /Node pve2 is on, but cut off/,
    {
      async arrange(site) {
        await site.add('running')
        splitNetwork(site.sim, site.node('pve2'))
        await site.pass(30)
      },
      ask,
      byHand: { says: /Check the cluster network of pve2/, act: (site) => healNetwork(site.sim, site.node('pve2')) },
      ends: 'runs',
    },
  ],
  [
    /Node pve2 is booting/,
    {
      async arrange(site) {
        await site.add('running', { onboot: 1 })
        await site.cut('pve2', 60)
        await site.restore('pve2', 0)
        await site.passUntil(() => site.node('pve2').bootAwaits === 'startall')
      },
      ask,
      ends: 'passes',
    },
  ],
]
