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

export default defineCommand({
  aliases: { es: ['recuperar'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Show what to do when a node stays dead',
      act: 'If [a node] stays down',
      args: { node: 'The node that has failed' },
      strings: {
        title: 'If node {node} stays down',
        online: 'Node {node} is not offline: nothing to recover',
        network: 'Repair the network first',
        networkText:
          '{node} still answers Quorum: it is cut off from the cluster, not dead. Check its cable, the switch and the corosync service. Go on only if that fails.',
        off: 'Make sure that it is off',
        offText:
          'Unplug the power of {nodes}. A node that is only cut off still writes to the disks of its guests, and a second copy of a guest destroys its data.',
        quorum: 'Restore quorum',
        quorumText:
          'Nothing can start without quorum. If no other node can return, lower the expected votes: cluster expect',
        ha: 'Let HA recover its guests',
        haText:
          'Guests managed by HA that are still on {node}: {guests}. HA needs quorum and 2 to 4 minutes. See: ha status',
        stuck: 'Help the guests that HA cannot restart',
        guests: 'Move the guests without HA',
        localGuestsText: 'Their disks are local and not replicated, so they need a backup: backup list',
        guestsText:
          'Those with local disks need a backup. For those with shared or replicated disks: node rescue {node}',
        remove: 'Repair or remove the node',
        removeText:
          'A repaired node rejoins when it boots. If it never returns, once it has no guests: cluster remove {node}',
        removeLaterText:
          'A repaired node rejoins when it boots. Remove no node until most nodes are back: that ends the lowered votes, and with them the quorum.',
      },
    },
    es: {
      summary: 'Mostrar qué hacer cuando un nodo no vuelve',
      act: 'Si [un nodo] sigue caído',
      args: { node: 'El nodo que falló' },
      strings: {
        title: 'Si el nodo {node} no vuelve',
        online: 'El nodo {node} no está fuera de línea: nada que recuperar',
        network: 'Primero repara la red',
        networkText:
          '{node} todavía responde a Quorum: está encendido, pero separado del clúster. Revisa su cable, el switch y el servicio corosync. Sigue solo si eso no funciona.',
        off: 'Asegúrate de que está apagado',
        offText:
          'Desconecta la energía de {nodes}. Un nodo que solo perdió la red sigue escribiendo en los discos de sus guests, y una segunda copia de un guest destruye sus datos.',
        quorum: 'Recuperar el quórum',
        quorumText:
          'Sin quórum nada puede iniciar. Si ningún otro nodo puede volver, baja los votos esperados: cluster expect',
        ha: 'Deja que HA recupere sus guests',
        haText: 'Guests con HA que siguen en {node}: {guests}. HA necesita quórum y de 2 a 4 minutos. Mira: ha status',
        stuck: 'Atiende los guests que HA no puede reiniciar',
        guests: 'Mover los guests sin HA',
        localGuestsText: 'Sus discos son locales y no tienen réplica, así que necesitan un respaldo: backup list',
        guestsText:
          'Los que tienen discos locales necesitan un respaldo. Para los de discos compartidos o replicados: node rescue {node}',
        remove: 'Reparar o quitar el nodo',
        removeText:
          'Un nodo reparado vuelve al clúster al arrancar. Si no va a volver, cuando ya no tenga guests: cluster remove {node}',
        removeLaterText:
          'Un nodo reparado vuelve al clúster al arrancar. No quites ningún nodo hasta que vuelva la mayoría: eso anula los votos reducidos, y con ellos el quórum.',
      },
    },
  },
  phrases: {
    en: [
      '(recover|fix) {node}',
      'what do I do if {node} stays dead',
      "{node} (is dead for good|won't come back for good)",
    ],
    es: ['recuperar {node}'],
  },
  examples: [
    { input: 'node recover pve3', answers: true },
    { input: 'node recover pve9', refuses: 'unknown-node' },
  ],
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
