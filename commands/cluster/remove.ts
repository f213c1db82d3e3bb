/**
 * The `cluster remove` command, which permanently removes a node from the cluster. Two other members must report the
 * node as offline, and no guest, rule or service may depend on it.
 *
 * A removed node still has the cluster's configuration and keys, and would disrupt the cluster if it started again. The
 * user therefore has to confirm with `unplugged:yes` that it can't. workers/cluster/cluster-remove.ts repeats the
 * checks, removes the node, and verifies the result on another member.
 */

import { z } from 'zod'
import { wordForNodes } from '../../src/cluster/guests/site-advice.ts'
import { failbackLine } from '../../src/cluster/nodes/maintenance/failback.ts'
import { checkRemoval } from '../../src/cluster/nodes/membership/leave-rules.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { spellNodeName } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { members } from '../../src/core/work/subjects.ts'
import clusterRemove from '../../workers/cluster/cluster-remove.ts'

const joinIds = (items: readonly { id: string }[]): string => items.map(({ id }) => id).join(', ')

export default defineCommand({
  aliases: { es: ['quitar'] },
  role: 'admin',
  risk: 'destroys',
  subjects: { changes: [members, 'member:{node}', 'node:{node}', 'guests-on:{node}'], uses: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [clusterRemove],
  args: z.object({ node: arg.node(), unplugged: arg.boolean(), replication: arg.choice(['delete']).optional() }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Remove a node from the cluster that will never come back',
      act: 'Remove a node',
      args: {
        node: 'A node that is offline and has no guests',
        unplugged: 'yes: its power and network cables are unplugged',
        replication: 'delete: also delete the replication jobs to this node',
      },
      strings: {
        title: 'Remove {node} from cluster {cluster}',
        seen: 'Seen offline by',
        votes: 'Remaining votes',
        forGood:
          'This cannot be undone. {node} must be reinstalled before it is started on this network again, else it would disturb the cluster.',
        two: 'Two votes remain: if one node fails, quorum is lost.',
        storages: 'These storages are only for {node} and stay in the configuration: {storages}',
        replication: 'These replication jobs are deleted: {jobs}. Their snapshots stay on the source nodes.',
        drain: 'The drain of {node} ends, and failback is enabled again for: {ids}',
        schedules: 'These drill schedules end: {ids}',
        noClicks: 'Not available in the web interface.',
      },
      errors: {
        'not-unplugged': {
          says: '{node} must not start again by accident. Unplug its power and network cables first.',
          hint: 'cluster remove {node} unplugged:yes   # when that is done',
        },
      },
    },
    es: {
      summary: 'Quitar del clúster un nodo que nunca volverá',
      act: 'Quitar un nodo',
      args: {
        node: 'Un nodo que está fuera de línea y no tiene guests',
        unplugged: 'yes: sus cables de corriente y de red están desconectados',
        replication: 'delete: borrar también los trabajos de replicación hacia este nodo',
      },
      strings: {
        title: 'Quitar {node} del clúster {cluster}',
        seen: 'Lo ven fuera de línea',
        votes: 'Votos restantes',
        forGood:
          'Esto no se puede deshacer. {node} se debe reinstalar antes de encenderlo otra vez en esta red; si no, perturbaría el clúster.',
        two: 'Quedan dos votos: si falla un nodo, se pierde el quórum.',
        storages: 'Estos almacenamientos son solo para {node} y quedan en la configuración: {storages}',
        replication: 'Se borran estos trabajos de replicación: {jobs}. Sus snapshots quedan en los nodos de origen.',
        drain: 'Termina el vaciado de {node}, y el failback se activa otra vez para: {ids}',
        schedules: 'Terminan estas programaciones de simulacros: {ids}',
        noClicks: 'No está disponible en la interfaz web.',
      },
      errors: {
        'not-unplugged': {
          says: '{node} no debe encenderse por accidente. Desconecta antes sus cables de corriente y de red.',
          hint: 'cluster remove {node} unplugged:yes   # cuando esté hecho',
        },
      },
    },
  },
  phrases: {
    en: [
      '(remove|remove from the cluster) {node}',
      'remove a (|dead|broken) node (|from the cluster)',
      '(|pvecm) delnode {node}',
    ],
    es: ['(quitar|sacar) {node} del clúster', 'sacar un nodo del clúster'],
  },
  examples: [
    { input: 'cluster remove pve3 unplugged:yes', refuses: 'leave-online' },
    { input: 'cluster remove pve3 unplugged:yes replication:delete', refuses: 'leave-online' },
    { input: 'cluster remove pve3 unplugged:no', refuses: 'not-unplugged' },
    { input: 'cluster remove pve3', asks: true },
  ],
  async plan({ args, proxmox, translate, services, signal, userError }) {
    const { unplugged, replication } = args
    const { members } = await proxmox.clusterStatus({ signal, avoid: [args.node] })
    const node = spellNodeName(members, args.node)
    if (!unplugged) throw userError('not-unplugged', { node, ...wordForNodes(members) })

    // This throws if the node can't be removed safely. `witnesses` are the members that see it as offline.
    const removal = await checkRemoval(proxmox, node, { signal, replication })
    const { cluster, witnesses, votes, storages, replicationJobs, failbacks } = removal
    // The job logs in to the first witness as root, so its entry in quorum.yaml must clearly belong to this cluster.
    services.refuseAmbiguousHost?.(witnesses[0], 'member')
    const schedules = (await services.drills.schedules(proxmox.cluster)).filter(({ order }) => order.node === node)

    const warnings = [translate('forGood', { node })]
    if (replicationJobs.length > 0) warnings.push(translate('replication', { jobs: replicationJobs.join(', ') }))
    // If the node was drained, removing it re-enables HA failback, except where another drained node needs it off.
    const reenabledFailbacks = failbacks.filter(({ keptFor }) => keptFor === undefined)
    if (reenabledFailbacks.length > 0) warnings.push(translate('drain', { node, ids: joinIds(reenabledFailbacks) }))
    if (schedules.length > 0) warnings.push(translate('schedules', { ids: joinIds(schedules) }))
    if (votes === 2) warnings.push(translate('two'))
    if (storages.length > 0) warnings.push(translate('storages', { node, storages: storages.join(', ') }))

    return planJob(clusterRemove.job({ node, replication }), {
      title: translate('title', { node, cluster }),
      node: witnesses[0],
      fields: [
        { name: translate('seen'), value: witnesses.join(', ') },
        { name: translate('votes'), value: String(votes) },
      ],
      warnings,
      explain: {
        shell: [
          ...replicationJobs.map((id) => `pvesr delete ${id} --force`),
          ...reenabledFailbacks.map((place) => failbackLine(place, { isOn: true })),
          `pvecm delnode ${node}   # ${witnesses[0]}`,
        ],
        clicks: [translate('noClicks')],
      },
      state: { cluster, votes, replicationJobs },
    })
  },
})
