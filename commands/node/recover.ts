/**
 * The `node recover` command, which tells the user what to do when a node stays dead. It changes nothing. The reply
 * lists the following steps, where they apply, each with its risk:
 *
 * 1. Repair the network, if the node still responds to Quorum.
 * 2. Power the node off, because a node that is only cut off still writes to its guests' disks.
 * 3. Restore quorum, because nothing can start without it.
 * 4. Let HA recover its guests, and help those that we predict it can't restart.
 * 5. Deal with "held" guests, which are under HA but in a state in which HA doesn't recover them.
 * 6. Move "stranded" guests, which aren't under HA, with `node rescue`.
 * 7. Repair or remove the node.
 */
import { z } from 'zod'
import { readHa, sidOf } from '../../src/cluster/guests/ha-state.ts'
import { hasSharedDisks } from '../../src/cluster/guests/site-advice.ts'
import { groupByForecast, type OutlookGuest, type OutlookNode } from '../../src/cluster/ha/prediction/forecast.ts'
import { describeGroup, type OutlookContext } from '../../src/cluster/ha/prediction/outlook.ts'
import { describeHeldGuests, findHeldGuests } from '../../src/cluster/nodes/maintenance/held-guests.ts'
import { describeDiskKinds, readDiskKinds } from '../../src/cluster/nodes/maintenance/stranded-disks.ts'
import { findAnswering, findStrandedGuests } from '../../src/cluster/nodes/membership/dead-nodes.ts'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { hasQuorum, listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { type Action, commandButton, type Field } from '../../src/core/message.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { outlookGuestsOfNode } from '../../src/features/incidents/outlook-facts.ts'
import { examples, phrases, text } from './recover.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, services, caller, signal }) {
    const [snapshot, status, incidents] = await Promise.all([
      readHa(proxmox, signal),
      proxmox.clusterStatus({ signal }),
      // Proxmox no longer lists the names of a dead node's guests, but the open incidents do. We can do without them.
      bestEffort(services.incidents.list({ cluster, live: true }), 'restarts are then unknown', []),
    ])
    const { name: node, online } = findAnyNode(status.members, args.node, cluster)
    if (online) return answer({ title: translate('online', { node }) })

    const isQuorate = hasQuorum(status)
    const offlineNodes = listAbsentNodes(status.members)
    // This can differ from `isQuorate`: after `cluster expect` has lowered the votes, 1 of 3 nodes can have quorum.
    const hasMajority = 2 * offlineNodes.length < status.members.length

    // Restoring quorum is only safe if every missing node is off, not just the one that the user asked about.
    const missingNodes = isQuorate ? [node] : offlineNodes.toSorted()
    const stranded = findStrandedGuests(snapshot, node)
    const [respondingNode, guestsByDisk] = await Promise.all([
      findAnswering(proxmox, missingNodes, signal),
      readDiskKinds(stranded, { proxmox, volumeReader: services.volumes(cluster), resources: snapshot }),
    ])

    // `node rescue` can't help a guest whose disks exist only on the dead node.
    const areAllLocal = guestsByDisk.get('local')?.length === stranded.length
    const canRescue = hasSharedDisks(snapshot) || !areAllLocal
    const heldGuests = findHeldGuests(snapshot, node)
    const unrecoveredSids = new Set([...stranded, ...heldGuests.map(({ guest }) => guest)].map(sidOf))
    // Predict what HA will do with the node's remaining guests.
    const failedNode: OutlookNode = { name: node, state: 'offline' }
    const haGuests = outlookGuestsOfNode(snapshot, failedNode, incidents).filter(
      ({ guest }) => !unrecoveredSids.has(guest),
    )
    const stuckGuests = haGuests.filter(staysDown)
    const recoverable = haGuests.filter((guest) => !staysDown(guest))
    const uncertain = recoverable.filter(({ recovery }) => recovery?.outcome === 'unknown')
    const context = { strings, language: caller.language }

    // Build the steps in the order listed at the top of this file.
    const steps: Field[] = []
    if (respondingNode)
      steps.push({ name: translate('network'), value: translate('networkText', { node: respondingNode }) })
    steps.push({ name: translate('off'), value: translate('offText', { nodes: missingNodes.join(', ') }) })
    if (!isQuorate) steps.push({ name: translate('quorum'), value: translate('quorumText') })

    if (recoverable.length > 0) {
      const names = recoverable.map(({ name, guest }) => name ?? guest)
      const text = translate('haText', { node, guests: joinFirstNames(names, caller.language) })
      steps.push({
        name: translate('ha'),
        value: [text, ...describeForecasts(failedNode, uncertain, context)].join('\n'),
      })
    }
    if (stuckGuests.length > 0)
      steps.push({ name: translate('stuck'), value: describeForecasts(failedNode, stuckGuests, context).join('\n') })
    steps.push(...describeHeldGuests(heldGuests, node, caller.language))
    if (stranded.length > 0) {
      const advice = translate(areAllLocal ? 'localGuestsText' : 'guestsText', { node })
      steps.push({
        name: translate('guests'),
        value: [...describeDiskKinds(guestsByDisk, caller.language), advice].join('\n'),
      })
    }

    steps.push({
      name: translate('remove'),
      value: translate(hasMajority ? 'removeText' : 'removeLaterText', { node }),
    })

    const buttons: Action[] = []
    if (!isQuorate) buttons.push(commandButton('cluster expect', translate('quorum')))
    else if (stranded.length > 0 && canRescue) buttons.push(commandButton(`node rescue ${node}`, translate('guests')))

    return answer({
      title: translate('title', { node }),
      state: 'warning',
      fields: steps.map(({ name, value }, index) => ({ name: `${index + 1}. ${name}`, value })),
      // Both commands would be rejected while a missing node still responds.
      actions: respondingNode ? [] : buttons,
    })
  },
})

/** Returns whether HA is stuck recovering the guest, or is predicted to leave it down or waiting. */
const staysDown = ({ haState, recovery }: OutlookGuest): boolean =>
  haState === 'recovery' || recovery?.outcome === 'down' || recovery?.outcome === 'waits'

/**
 * Describes what will happen to these guests, using the same sentences as an incident. It assumes that the earlier
 * steps have restored quorum.
 */
function describeForecasts(node: OutlookNode, guests: readonly OutlookGuest[], context: OutlookContext): string[] {
  const facts = { node, guests, hasQuorum: true }
  return groupByForecast(facts).map((group) => {
    const { sentence, action } = describeGroup(group, facts, context)
    return action === undefined ? sentence : `${sentence} ${action}`
  })
}
