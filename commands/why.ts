/**
 * The `why` command, which explains what is wrong with a guest or node, what will happen next, and what the user should
 * do. For example, `why web1` tells why web1 isn't running.
 *
 * This file works out whether the argument is a node or a guest. `explainNode` and `explainGuest` write the
 * explanation.
 */
import { z } from 'zod'
import { readStorageOutage } from '../src/cluster/ceph/storage-outages.ts'
import { guestTitle } from '../src/cluster/guests/guest.ts'
import { GuestId } from '../src/cluster/guests/guest-job.ts'
import { describeRemovedNode, isOnRemovedNode } from '../src/cluster/guests/removed-nodes.ts'
import { readWhyFactsAhead } from '../src/cluster/ha/why/why-facts.ts'
import { readSpareNodes } from '../src/cluster/hosts/spare-nodes.ts'
import { readLikelyQdevice } from '../src/cluster/hosts/voters.ts'
import { spareNodeCard } from '../src/cluster/nodes/describe-node.ts'
import { type Answer, answer, type CommonPlanContext, defineCommand } from '../src/core/command.ts'
import { UserError } from '../src/core/errors.ts'
import { listAbsentNodes, listUpNodes } from '../src/core/evidence/node-liveness.ts'
import { findGuest } from '../src/core/guests/find.ts'
import { interpolate } from '../src/core/language.ts'
import type { Action } from '../src/core/message.ts'
import { bestEffort } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg } from '../src/core/values/args.ts'
import { byWorker, type OwnJob } from '../src/core/work/own-work.ts'
import { createRenderContext } from '../src/features/incidents/cards/incident-lines.ts'
import { describeJob, readOwnActs } from '../src/features/incidents/own-acts.ts'
import { explainGuest, readGuestContext } from '../src/features/incidents/verdicts/explain-guest.ts'
import { explainNode } from '../src/features/incidents/verdicts/explain-node.ts'
import { readNodeHistory } from '../src/features/incidents/verdicts/node-history.ts'
import { listNotesButton, mayReadNotes } from '../src/features/screen/notes.ts'
import type { Guest, Resources } from '../src/proxmox/port.ts'
import { examples, phrases, text } from './why.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, strings, services, caller, signal } = context
    // Prefetch what a guest's explanation will need, while we work out what the argument refers to.
    proxmox.memo?.readAhead(readWhyFactsAhead(proxmox, args.guest, signal), proxmox.clusterStatus({ signal }))
    const [snapshot, spares] = await Promise.all([readGuestContext(context), readSpareNodes(context)])

    /** Rethrows an error. If it's about an unknown guest that Quorum has deleted, the new error says so. */
    async function rethrowWithDeletion(error: unknown): Promise<never> {
      if (!(error instanceof UserError) || !error.code.startsWith('unknown-guest')) throw error

      const job = await findDeletion(context)
      if (!job) throw error
      const values = { ...error.values, given: args.guest, job: describeJob(job, caller.language) }
      throw context.userError('guest-deleted', values)
    }

    const node = snapshot.nodes.find(({ name }) => name.toLowerCase() === args.guest.trim().toLowerCase())
    if (!node) {
      const removedNodeCard = explainRemovedNode(context, snapshot)
      if (removedNodeCard) return answer(removedNodeCard)

      const [card, notes] = await Promise.all([
        explainGuest(context, snapshot, args.guest).catch(rethrowWithDeletion),
        bestEffort(readNotesButton(context, snapshot), 'the card claims nothing about notes', []),
      ])
      return answer(notes.length === 0 ? card : { ...card, actions: [...(card.actions ?? []), ...notes] })
    }
    // A spare is a node that is off on purpose, so there is no failure to explain.
    if (spares.includes(node.name)) return answer(spareNodeCard(node.name, strings))

    // Gather what could explain the node's state. `outage` is a storage outage, and `acts` are Quorum's own jobs that
    // are responsible for the node being off.
    const [history, outage, qdevice, acts, cutOffNodes] = await Promise.all([
      readNodeHistory(proxmox, node, { services, signal }),
      readStorageOutage(proxmox, { ...snapshot, nodes: [node] }, caller.language, { signal }),
      bestEffort(readLikelyQdevice(proxmox, snapshot.nodes.length, { signal }), 'the card claims nothing about votes'),
      readOwnActs(context, { offlineNodes: listAbsentNodes([node]), sids: [], incidents: snapshot.incidents }),
      proxmox.cutOffNodes(listAbsentNodes([node]), { signal }),
    ])
    const facts = {
      name: node.name,
      snapshot: { ...snapshot, cutOffNodes },
      incidents: snapshot.incidents,
      history,
      job: acts.byNode.get(node.name),
      outage,
      qdevice,
      role: caller.role,
    }
    return answer(explainNode(facts, createRenderContext(services.strings, services.access, caller)))
  },
})

/**
 * Builds the card for a guest whose node was removed or renamed, or returns `undefined` for any other guest. The user
 * may also have typed the name of that node.
 */
function explainRemovedNode(
  { args, strings }: CommonPlanContext<{ guest: string }>,
  { nodes, guests }: Pick<Resources, 'guests' | 'nodes'>,
): Answer | undefined {
  const given = args.guest.trim().toLowerCase()
  const isNamed = ({ vmid, name }: Guest): boolean =>
    String(vmid) === given.replace(/^(?:vm|ct):/, '') || name.toLowerCase() === given
  const named = guests.filter(isNamed)
  // Leave an ambiguous name to the usual refusal.
  if (named.length > 1) return undefined

  const guest = named[0] ?? guests.find(({ node }) => node.toLowerCase() === given)
  if (!guest || !isOnRemovedNode(nodes, guest)) return undefined

  const { cause, action } = describeRemovedNode(nodes, guest, strings)
  return {
    title: interpolate(strings.guests.removedNode.title, { guest: guestTitle(guest) }),
    state: 'warning',
    text: cause,
    fields: [{ name: strings.ha.outlook.labels.action, value: action }],
  }
}

/**
 * Returns the successful Quorum job that deleted the guest with this name or VMID (`web1`, `100`, `vm:100`), if any.
 */
async function findDeletion({
  args,
  services,
  cluster,
}: CommonPlanContext<{ guest: string }>): Promise<OwnJob | undefined> {
  const given = args.guest
    .trim()
    .toLowerCase()
    .replace(/^(?:vm|ct):/, '')
  const deletions = await services.work.listEnded(cluster, byWorker('guest-delete'))

  return deletions.find(({ state, payload }) => {
    const { vmid, name } = GuestId.safeParse(payload).data ?? {}
    return (state === 'ok' || state === 'warning') && [String(vmid), name?.toLowerCase()].includes(given)
  })
}

/**
 * Returns a button for the guest's notes. Returns none if it has no notes, the user may not read them, or its node is
 * down (only that node serves its configuration). The explanation reads the configuration too, so this costs no extra
 * request.
 */
async function readNotesButton(
  { args, proxmox, cluster, caller, signal }: CommonPlanContext<{ guest: string }>,
  { guests, nodes }: Pick<Resources, 'guests' | 'nodes'>,
): Promise<Action[]> {
  const guest = findGuest(guests, args.guest, cluster)
  if (!mayReadNotes(caller) || !listUpNodes(nodes).includes(guest.node)) return []
  return listNotesButton(guest.vmid, await proxmox.guestConfig(guest, { signal, wait: 'urgent' }), caller)
}
