/**
 * The worker for `cluster join`. It joins one host to the cluster, or repairs a member whose join failed halfway.
 *
 * 1. Read the cluster. If the host isn't a member yet, check it and start the Proxmox join task on it.
 * 2. Wait until another member sees the host's vote. We can't rely on the task's result, because the host restarts its
 *    services during the join.
 * 3. Wait until the other nodes can use the host's API. If its certificate is missing, restart pveproxy to create one.
 *
 * After a crash, the stored result of the `cluster` step still says that the host has to join, so `startJoin` is called
 * again. It doesn't resend the request if the cluster now lists the host or if it finds the join task. An interrupted
 * wait starts over.
 */

import { z } from 'zod'
import { isMember, readMembership, readTargetCluster } from '../../src/cluster/nodes/membership/join-facts.ts'
import { warnOfLackingStorages } from '../../src/cluster/nodes/membership/join-storages.ts'
import { createCertificate, waitForVote, waitUntilComplete } from '../../src/cluster/nodes/membership/joined-node.ts'
import { forEachLink } from '../../src/cluster/nodes/membership/links.ts'
import { type JoinContext, startJoin } from '../../src/cluster/nodes/membership/start-join.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { UserError } from '../../src/core/errors.ts'
import { bestEffort, known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: z.object({
    host: z.string(),
    // `link0`, `link1` and so on: the host's address on each of corosync's networks.
    ...forEachLink(() => z.string().optional()),
    /** Whether the user has agreed to lose the users, tokens and storages that exist only on this host. */
    lose: z.boolean(),
    /**
     * Suppresses the warning about a two-node cluster. A blueprint (a file that describes a whole cluster) sets this if
     * another host will join right afterwards.
     */
    more: z.boolean().optional(),
  }),
  // Proxmox only accepts a join from root@pam, never from an API token. `context.root` throws unless the worker
  // declares a `rootOnly` permission.
  permissions: [{ rootOnly: 'POST /cluster/config/join' }, { path: '/', privileges: ['Sys.Audit'] }],
  // The number of votes is about to change, so make other joins and drills wait for this job.
  locks: () => ['cluster'],
  // Cancelling a join halfway leaves a member without a vote, which can make the cluster lose quorum.
  unstoppable: true,
  text: {
    en: {
      steps: {
        cluster: 'Check the cluster',
        host: 'Check the host',
        password: "Check root's password",
        join: 'Join the cluster',
        vote: 'Wait for its vote',
        complete: 'Wait for its certificate and its API',
        repair: 'Restart pveproxy',
        repaired: 'Wait for the end of the restart',
      },
      done: '{host} joined cluster {cluster}; {by} confirms its vote',
      strings: {
        fingerprint: 'Fingerprint of {node}',
        links: 'Links',
        otherVersion:
          '{host} has Proxmox VE {its}, and the cluster has {theirs}. Update the older nodes: `help node update`',
        otherClock: "The clock of {host} was {seconds} s off the cluster's. To set it: `node sync-time {host}`",
        wasThere: 'It was already a member. Nothing was changed.',
        wasRepaired:
          '{host} had a vote but no valid certificate, so the other nodes could not use its API. Restarting pveproxy on {host} created it.',
        taskFailed:
          'The Proxmox task ended with an error, although {host} has a vote and its API answers: {failure}. To complete its files: `pvecm updatecerts` on {host}',
        two: 'The cluster has two nodes: if one fails, quorum is lost.',
        pin: 'Add the new fingerprint of {host}, reported by {by}, under `tls: fingerprints:` of the cluster in quorum.yaml.',
        unproven: '{host} does not show the certificate yet that the cluster has for it. To compare: pvenode cert info',
        listed: '{host} is in the configuration of {cluster}, {state}',
        on: 'online',
        off: 'offline',
      },
    },
    es: {
      steps: {
        cluster: 'Revisar el clúster',
        host: 'Revisar el equipo',
        password: 'Revisar la contraseña de root',
        join: 'Unirse al clúster',
        vote: 'Esperar su voto',
        complete: 'Esperar su certificado y su API',
        repair: 'Reiniciar pveproxy',
        repaired: 'Esperar el fin del reinicio',
      },
      done: '{host} se unió al clúster {cluster}; {by} confirma su voto',
      strings: {
        fingerprint: 'Huella digital de {node}',
        links: 'Enlaces',
        otherVersion:
          '{host} tiene Proxmox VE {its} y el clúster {theirs}. Actualiza los nodos más antiguos: `help node update`',
        otherClock:
          'El reloj de {host} difería {seconds} s del reloj del clúster. Para ajustarlo: `node sync-time {host}`',
        wasThere: 'Ya era miembro. No se cambió nada.',
        wasRepaired:
          '{host} tenía voto pero no un certificado válido, así que los otros nodos no podían usar su API. Al reiniciar pveproxy en {host} se creó.',
        taskFailed:
          'La tarea de Proxmox terminó con un error, aunque {host} tiene voto y su API responde: {failure}. Para completar sus archivos: `pvecm updatecerts` en {host}',
        two: 'El clúster tiene dos nodos: si falla uno, se pierde el quórum.',
        pin: 'Agrega la huella digital nueva de {host}, informada por {by}, bajo `tls: fingerprints:` del clúster en quorum.yaml.',
        unproven:
          '{host} todavía no muestra el certificado que el clúster tiene para él. Para comparar: pvenode cert info',
        listed: '{host} está en la configuración de {cluster}, {state}',
        on: 'en línea',
        off: 'fuera de línea',
      },
    },
  },
  async run(context) {
    const { payload, proxmox, root, job, runStep, addCardFields, translate } = context
    const { host } = payload

    const { name: cluster, member, look: clusterToJoin } = await runStep('cluster', () => readCluster(context))
    const wasMember = clusterToJoin === undefined
    const names = { host, cluster, member, job: job.id }
    const {
      task,
      lostStorages = [],
      warnings: hostWarnings = [],
    } = wasMember ? {} : await startJoin(context, clusterToJoin, names)

    try {
      // If the vote never arrives, `waitForVote` throws and the job fails. An unresponsive API doesn't throw:
      // `waitUntilComplete` returns `answers: false`, and we try to repair the node.
      const membership = await runStep('vote', () => waitForVote(context, names, task))

      const afterJoin = await runStep('complete', () => waitUntilComplete(context, 'clusterjoin', { wasMember }))
      const { failure } = afterJoin
      const needsRepair = !afterJoin.answers
      const node = needsRepair ? await createCertificate(context, names, { task, failure }) : afterJoin
      // Also fail if the API is about to restart. It still responds now, but the user's next command would fail.
      if (!node.answers || node.isRestarting) throw new UserError('join-no-api', names, { raw: node.failure })

      // Refresh the Proxmox client's node list, so that it can fail over to the new node immediately.
      await bestEffort(proxmox.learnNodes(), 'it is repeated every minute')
      const fingerprint = { name: translate('fingerprint', { node: host }), value: node.fingerprint ?? '' }
      await addCardFields([fingerprint])

      // The join has succeeded. Collect anything else that the user should know about.
      const warnings = wasMember
        ? []
        : await warnOfLackingStorages(proxmox, { host, members: clusterToJoin.members, lostStorages }, job.language)
      warnings.push(...hostWarnings)
      if (membership.nodes === 2 && !payload.more) warnings.push(translate('two'))
      if (needsRepair) warnings.push(translate('wasRepaired', { host }))
      if (!needsRepair && failure) warnings.push(translate('taskFailed', { host, failure }))
      if (!needsRepair && wasMember) warnings.push(translate('wasThere'))
      // `shown` is false until the host presents the certificate that the cluster has on record for it.
      if (!node.shown) warnings.push(translate('unproven', { host }))
      // The join replaced the host's certificate, so a fingerprint that is pinned in quorum.yaml is now out of date.
      if (root.isPinned({ host, cluster: job.cluster })) warnings.push(translate('pin', { host, by: membership.by }))

      const values = { host, cluster: membership.cluster, by: membership.by }
      return { verified: known({ membership, node }), values, warnings, summary: { fields: [asDetail(fingerprint)] } }
    } finally {
      // Close the root connection to the host, which `startJoin` left open for reading the task and for the repair.
      await task?.client.close()
    }
  },
  /** Reports what a failed join has left behind in the cluster, for display on the job's card. */
  async leftovers({ payload: { host }, proxmox, translate }) {
    const membership = await readMembership(proxmox, host)
    // No other member responded, so we can't tell. The card will keep listing the join request as sent.
    if (!membership) return []
    // Corosync doesn't list the host, so nothing was left behind. `undone` removes the join request from the card.
    if (!membership.listed) return [{ undone: 'join' }]

    const state = translate(membership.online ? 'on' : 'off')
    return [translate('listed', { host, cluster: membership.cluster, state })]
  },
})

/**
 * Returns the name of the cluster and of one existing member. `look` describes the cluster before the join, and is
 * omitted if the host is already a member. Don't rename these keys, because running jobs have stored them.
 */
async function readCluster({ payload: { host }, proxmox }: JoinContext) {
  const membership = await readMembership(proxmox, host)
  if (isMember(membership)) return { name: membership.cluster, member: membership.by }

  const facts = await readTargetCluster(proxmox, { avoid: [host] })
  return { name: facts.name, member: facts.member, look: facts }
}
