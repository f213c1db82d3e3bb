/**
 * The worker for `node network`, which changes one network interface on several nodes.
 *
 * Proxmox first saves a network change as pending, and then applies it with a reload that can't be undone. A bad change
 * can cut a node off, so we change one node at a time and only continue once it is back in the cluster.
 *
 * Progress is stored separately for each node. For example, if the process crashes while pve2 is reloading, the next
 * attempt replays pve1's steps without sending anything, finds pve2's reload task and waits for it.
 */
import { z } from 'zod'
import { type NodeState, readNodeState } from '../../src/cluster/hosts/node-state.ts'
import { readGuestBridges, refuseUsedBridge } from '../../src/cluster/nodes/network/bridge-users.ts'
import {
  describeInterface,
  type InterfaceChange,
  interfaceChange,
  isChangeApplied,
  noInterface,
  toApiParams,
} from '../../src/cluster/nodes/network/network.ts'
import { UserError } from '../../src/core/errors.ts'
import { hasFailed } from '../../src/core/evidence/task-exit.ts'
import { membershipChanges } from '../../src/core/expected.ts'
import { bestEffort, describeReason, observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker, type RunContext } from '../../src/core/worker.ts'
import { readTaskError } from '../../src/proxmox/tasks/task-error.ts'
import { text } from './node-network.text.ts'

const rejoinTimeoutMs = 180_000

/** The change to make on one node. */
interface NodeChange {
  node: string
  /** The interface's settings when the job was planned, as formatted by `describeInterface`. */
  plannedFrom: string
  settings: InterfaceChange
  remove: boolean
}

const NetworkPayload = z.object({
  /** The nodes to change, in order. `was` describes the node's interface when the job was planned. */
  nodes: z.array(z.object({ node: z.string(), was: z.string() })).min(1),
  remove: z.boolean(),
  change: interfaceChange,
})

type Context = RunContext<z.output<typeof NetworkPayload>, typeof text.en>

export default defineWorker({
  payload: NetworkPayload,
  permissions: [readPermissions.cluster, readPermissions.guests, { path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  // An interrupted reload could leave the node without a network.
  onCancel: 'finish-task',
  locks: ({ nodes }) => ['ha', ...nodes.map(({ node }) => `node:${node}`)],
  text,
  steps: ['before', 'note', 'show', 'apply', 'back'],
  async run(context) {
    const { payload, proxmox, step, beginRound } = context
    const { nodes, remove, change: settings } = payload
    const nodeChanges = nodes.map(({ node, was }) => ({ node, plannedFrom: was, settings, remove }))

    for (const [index, nodeChange] of nodeChanges.entries()) {
      beginRound({ n: index + 1, of: nodes.length })
      await changeNode(context, nodeChange, index + 1)
    }

    const checkAllNodes = async () => {
      for (const nodeChange of nodeChanges) await requireConfigured(proxmox, nodeChange)
      return { values: { iface: settings.iface, nodes: nodes.map(({ node }) => node).join(', ') } }
    }
    return step.verify('back', checkAllNodes, { key: 'all-nodes' })
  },
  /** Describes what a failed job left on each node that it reached (a pending or saved change), and how to undo it. */
  async leftovers({ payload: { nodes, change }, proxmox, job, results, translate }) {
    const begunNodes = nodes.filter((_, index) => results.has('before', index + 1))
    const lines = begunNodes.map(async ({ node, was }, index) => {
      const network = await observe(readInterface(proxmox, { node, settings: change }))
      if (!network.isKnown) return [translate('unread', { node, reason: describeReason(network.reason, job.language) })]
      if (network.value.hasPendingChanges) return [translate('pending', { node })]

      // Proxmox saves the file before reloading, so the change persists even if the reload fails.
      const isSaved = results.has('show', index + 1) && describeInterface(network.value.current) !== was
      if (!isSaved) return []

      const values = { node, iface: change.iface, was }
      return [`${translate('saved', values)} ${translate(was === noInterface ? 'undoNew' : 'undo', values)}`]
    })
    return (await Promise.all(lines)).flat()
  },
})

/**
 * Changes the network of one node, and waits until it is back in the cluster.
 * @param key the node's position in the job, which keeps its stored steps apart from those of the other nodes
 */
async function changeNode(context: Context, nodeChange: NodeChange, key: number): Promise<void> {
  const { proxmox, step, addCardFields, expectChanges, translate } = context
  const { node, settings } = nodeChange

  const stateBefore = await step.run('before', () => checkNode(context, nodeChange), key)

  // Save the change as pending, then read the diff that a reload would apply.
  const request = {
    call: `${chooseHttpMethod(nodeChange)} /nodes/${node}/network`,
    id: settings.iface,
    isDone: () => isConfigured(proxmox, nodeChange),
    send: () => writePendingChange(proxmox, nodeChange),
  }
  await step.change('note', request, key)

  const pendingDiff = await step.run('show', async () => (await proxmox.hostNetwork(node)).changes ?? '', key)
  // Skip the reload if there is nothing to apply on this node.
  if (pendingDiff === '') return
  await addCardFields([{ name: translate('diff', { node }), value: pendingDiff }])

  await expectChanges(membershipChanges(node), { forMs: rejoinTimeoutMs })
  const upid = await step.startTask(
    'apply',
    { node, types: ['srvreload'], send: () => proxmox.applyNetwork(node) },
    key,
  )
  await step.run('back', () => waitUntilBack(context, nodeChange, { upid, votesBefore: stateBefore.votes }), key)
}

async function checkNode({ proxmox, job }: Context, { node, settings, remove }: NodeChange): Promise<NodeState> {
  // Check again that the bridge is unused, because a guest may have been attached to it or moved here since.
  if (remove && settings.type === 'bridge') {
    const guestBridges = await readGuestBridges(proxmox, (guest) => guest.node === node)
    refuseUsedBridge(guestBridges, { node, iface: settings.iface }, job.language)
  }
  // With `isAlone`, a cluster that doesn't respond is reported as this node being offline, instead of throwing.
  return readNodeState(proxmox, node, { isAlone: true })
}

/** Uses one timeout for the reload and the rejoin, since a node without a network can't report its task's result. */
async function waitUntilBack(
  { proxmox, pollUntil }: Context,
  nodeChange: NodeChange,
  { upid, votesBefore }: { upid: string; votesBefore: number },
): Promise<void> {
  const { node, settings } = nodeChange

  const check = () => checkBackInCluster(proxmox, { node, upid, votesBefore })
  const isBack = await pollUntil(check, { intervalMs: 2000, timeoutMs: rejoinTimeoutMs })
  if (!isBack) throw new UserError('network-not-back', { node, iface: settings.iface })

  await requireConfigured(proxmox, nodeChange)
}

function chooseHttpMethod({ remove, plannedFrom }: NodeChange): 'POST' | 'PUT' | 'DELETE' {
  if (remove) return 'DELETE'
  return plannedFrom === noInterface ? 'POST' : 'PUT'
}

async function readInterface(proxmox: ProxmoxWriterPort, { node, settings }: Pick<NodeChange, 'node' | 'settings'>) {
  const { interfaces, changes } = await proxmox.hostNetwork(node)
  return { current: interfaces.find(({ iface }) => iface === settings.iface), hasPendingChanges: changes !== undefined }
}

async function isConfigured(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<boolean> {
  const { current } = await readInterface(proxmox, nodeChange)
  return nodeChange.remove ? current === undefined : isChangeApplied(current, nodeChange.settings)
}

/** Saves the change as pending. It only takes effect when the node's network is reloaded. */
async function writePendingChange(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<void> {
  const { node, plannedFrom, settings, remove } = nodeChange
  const { iface } = settings

  // Fail if the interface has changed or someone else has pending changes, which Proxmox would apply along with ours.
  const { current, hasPendingChanges } = await readInterface(proxmox, nodeChange)
  if (hasPendingChanges || describeInterface(current) !== plannedFrom) {
    throw new UserError('network-changed', { iface, node, was: plannedFrom })
  }

  if (remove) return proxmox.deleteInterface(node, iface)

  const params = toApiParams(current, settings)
  if (current) return proxmox.updateInterface(node, iface, params)
  return proxmox.createInterface(node, { iface, ...params })
}

/**
 * Returns `true` once the reload has finished and the cluster has all its votes back, or `undefined` to keep polling.
 */
async function checkBackInCluster(
  proxmox: ProxmoxWriterPort,
  { node, upid, votesBefore }: { node: string; upid: string; votesBefore: number },
): Promise<true | undefined> {
  const task = await bestEffort(proxmox.task(upid), 'a silent node is not back')
  if (task?.exit === undefined) return undefined
  if (hasFailed(task)) {
    throw new UserError('task-failed', { type: 'srvreload' }, { raw: await readTaskError(proxmox, upid, task.exit) })
  }

  const state = await bestEffort(readNodeState(proxmox, node, { isAlone: true }), 'a silent node is not back')
  const isBack = state?.online && state.quorate && state.votes >= votesBefore
  return isBack ? true : undefined
}

async function requireConfigured(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<void> {
  if (await isConfigured(proxmox, nodeChange)) return

  const { node, settings } = nodeChange
  const { current } = await readInterface(proxmox, nodeChange)
  throw new UserError('network-not-so', { node, iface: settings.iface, now: describeInterface(current) })
}
