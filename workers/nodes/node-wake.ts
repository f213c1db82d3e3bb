/**
 * The worker for `node wake`, which powers a node on and waits until it has rejoined the cluster and finished booting.
 *
 * If the node has a power device configured, such as a BMC (the server's management controller), we use that. Otherwise
 * another node sends a Wake-on-LAN packet.
 *
 * A node shows no sign of the command until it has booted, so a crash right after sending can cause a second command.
 * That's harmless with a BMC or Wake-on-LAN, which do nothing to a running node. A webhook may toggle the power,
 * though, so we only call it again if the node hasn't come up within five minutes.
 */
import { z } from 'zod'
import { lacksApi, readNodeState } from '../../src/cluster/hosts/node-state.ts'
import { requireBoot } from '../../src/cluster/nodes/boot.ts'
import { hasPowerDevice, switchOnByDevice } from '../../src/cluster/nodes/power-device.ts'
import { webhookBootMs } from '../../src/cluster/nodes/webhook-switch.ts'
import { UserError } from '../../src/core/errors.ts'
import { bootLimitMs } from '../../src/core/evidence/node-boot.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { text } from './node-wake.text.ts'

const WakePayload = z.object({
  node: z.string(),
  /** Set if no node was responding when the user entered the command, so this node may be the first to come up. */
  isClusterSilent: z.boolean().optional(),
})

type Context = RunContext<z.output<typeof WakePayload>, typeof text.en>

export default defineWorker({
  payload: WakePayload,
  permissions: [readPermissions.cluster, { path: '/nodes/{node}', privileges: ['Sys.PowerMgmt'] }],
  locks: ({ node }) => [`node:${node}`],
  text,
  steps: ['send', 'back'],
  async run(context) {
    const { payload, powerDevices, step, addCardFields, translate } = context
    const { node } = payload
    const powerControl = powerDevices.powerControl(node)
    const hasDevice = hasPowerDevice(powerControl)

    // Redfish is the API of a BMC. If it reports that the node is already on, tell the user, since the command won't
    // help.
    if (powerControl.restore === 'redfish') {
      const powerState = await step.run('send', () => powerDevices.readPower(node), 'power-state')
      if (powerState === 'on') await addCardFields([{ name: 'BMC', value: translate('wasOn', { node }) }])
    }

    await step.change('send', {
      call: hasDevice ? `power ${node} on` : `POST /nodes/${node}/wakeonlan`,
      id: node,
      isDone: async () => (await readState(context)).online,
      send: () => (hasDevice ? switchOnByDevice(context, node) : sendWakeOnLan(context)),
      // How long to wait for the node, after a crash, before sending the command again.
      appearTimeoutMs: powerControl.restore === 'webhook' ? webhookBootMs : 1000,
    })

    return step.verify('back', () => waitUntilBack(context))
  },
  async leftovers({ payload: { node }, proxmox, translate }) {
    return (await readNodeState(proxmox, node)).online ? [] : [translate('left', { node })]
  },
})

const readState = ({ payload: { node, isClusterSilent = false }, proxmox }: Context) =>
  readNodeState(proxmox, node, { isAlone: isClusterSilent })

async function sendWakeOnLan(context: Context): Promise<void> {
  const { payload, proxmox, powerDevices, addCardFields, translate, userError } = context
  const { node } = payload

  try {
    await proxmox.wakeHost(node, { avoid: [node] })
  } catch (error) {
    if (!/no wake on lan mac/i.test(String(error))) throw error
    if (powerDevices.powerControl(node).restore !== 'lab') throw userError('no-wake-address', { node })

    // In the lab simulator, switch the node on directly. It has no shell in which a student could add the address.
    await powerDevices.switchPower(node, 'on')
    await addCardFields([{ name: 'Wake-on-LAN', value: translate('byLab', { node }) }])
  }
}

async function waitUntilBack(context: Context): Promise<OutcomeWith<'node' | 'votes' | 'expected'>> {
  const { pollUntil, translate, userError } = context
  const { node, isClusterSilent = false } = context.payload

  const findOnlineState = async () => {
    const state = await readState(context)
    // This node's vote may not be enough for quorum. In that case, treat it as back once another member reports it,
    // or right away if the whole cluster was down.
    return state.online && (state.quorate || state.seenBy !== node || isClusterSilent) ? state : undefined
  }

  const onlineState = await pollUntil(findOnlineState, { intervalMs: 2000, timeoutMs: bootLimitMs })
  if (!onlineState && lacksApi(await readState(context))) throw new UserError('node-without-api', { node })
  if (!onlineState) throw userError('not-woken', { node })

  // Only wait for the boot to finish if there is quorum, because without it the node won't start its guests.
  if (onlineState.quorate) await requireBoot(context, node)
  return {
    values: { node, votes: onlineState.votes, expected: onlineState.expected },
    warnings: onlineState.quorate ? [] : [translate('noQuorum')],
  }
}
