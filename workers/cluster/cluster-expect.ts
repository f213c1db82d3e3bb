/**
 * The worker for `cluster expect`, which restores quorum when too many of a cluster's nodes are dead.
 *
 * A cluster only accepts changes if it has a majority of the expected votes. A command such as `pvecm expected 1`
 * lowers that number, but Proxmox has no API for it. So the job posts the command for a user to run, and waits for
 * quorum.
 *
 * The command is dangerous if a missing node is actually still running. The job therefore refuses to post it if that
 * node's BMC (management controller) reports that the power is on, and fails if a missing node comes back.
 *
 * The job makes no changes itself. After a crash, it shows the command again in the same message and restarts the wait.
 */
import { z } from 'zod'
import { askToPaste } from '../../src/cluster/hosts/paste.ts'
import { pastePolling, refuseIfPowered, warnOfUnreadBmcs } from '../../src/cluster/nodes/membership/dead-nodes.ts'
import { isUp, listUpNodes } from '../../src/core/evidence/node-liveness.ts'
import { commandButton } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { ClusterStatus } from '../../src/proxmox/port.ts'
import { text } from './cluster-expect.text.ts'

const maxButtonCount = 4

/** `node` is where the user should run the command, `voteCount` the new number, and `offline` the dead nodes. */
const ExpectPayload = z.object({ node: z.string(), voteCount: z.int(), offline: z.array(z.string()) })

type Context = RunContext<z.output<typeof ExpectPayload>, typeof text.en>

export default defineWorker({
  payload: ExpectPayload,
  // A user has to run the shell command.
  needsPerson: true,
  permissions: [readPermissions.cluster],
  interruptible: true,
  // Don't use the `cluster` lock, because a failover drill whose node hasn't come back holds it for hours.
  locks: () => ['expected-votes'],
  text,
  steps: ['check', 'wait'],
  async run(context) {
    const { payload, powerDevices, step } = context

    // Throws if a dead node still has power, and returns the nodes whose BMC couldn't be read.
    const unreadNodes = await step.run('check', () => refuseIfPowered(powerDevices, payload.offline))
    return step.verify('wait', () => waitForQuorum(context, unreadNodes))
  },
})

async function waitForQuorum(context: Context, unreadNodes: string[]): Promise<OutcomeWith<'online'>> {
  const { payload, pollUntil, translate, userError } = context
  const { node, voteCount, offline } = payload

  const request = {
    node,
    lines: [`pvecm expected ${voteCount}`],
    timeoutMs: pastePolling.timeoutMs,
    warnings: warnOfUnreadBmcs(unreadNodes, context.job.language),
  }
  // Post the command in the job's thread, then poll for quorum. `status` is undefined if the wait times out.
  const status = await askToPaste(context, request, () => pollUntil(() => findQuorum(context), pastePolling))
  if (!status) throw userError('still-no-quorum')

  const online = listUpNodes(status.members)
  return {
    values: { online: online.sort().join(', ') },
    warnings: [translate('temporary'), translate('returning')],
    actions: offline
      .slice(0, maxButtonCount)
      .map((name) => commandButton(`node recover ${name}`, translate('next', { node: name }))),
  }
}

/** Returns the cluster's status once it has quorum. Throws if one of the dead nodes has come back. */
async function findQuorum({ payload: { offline }, proxmox, userError }: Context): Promise<ClusterStatus | undefined> {
  const status = await proxmox.clusterStatus({ avoid: offline })
  const returnedNode = status.members.find((member) => isUp(member) && offline.includes(member.name))
  if (returnedNode) throw userError('votes-changed', { node: returnedNode.name })
  return status.cluster?.quorate ? status : undefined
}
