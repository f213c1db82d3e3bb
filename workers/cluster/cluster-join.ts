/**
 * The worker of `cluster join`: joins one host to the cluster, or repairs a member whose join failed halfway.
 *
 * 1. Read the cluster. Unless the host is a member already, check the host and start Proxmox's join task on it.
 * 2. Wait until another member sees its vote. The task is no proof, since the host restarts its services meanwhile.
 * 3. Wait until the other nodes can use its API. If its certificate is missing, restart pveproxy, which creates it.
 *
 * After a crash the stored step `cluster` still says that the host had to join. `startJoin` sends no second request if
 * the cluster lists the host by now or its join task is found, and an unfinished wait starts over.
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
    ...forEachLink(() => z.string().optional()),
    /** The requester agreed that data which only this host has is lost. */
    lose: z.boolean(),
    /** A blueprint sets this if another host joins right afterwards, which makes the warning about two nodes pointless. */
    more: z.boolean().optional(),
  }),
  // Without a `rootOnly` entry, `context.root` throws. Proxmox accepts a join only from root@pam, never from a token.
  permissions: [{ rootOnly: 'POST /cluster/config/join' }, { path: '/', privileges: ['Sys.Audit'] }],
  // A second join or a drill waits for this job, since the number of votes is changing.
  locks: () => ['cluster'],
  // A join that is cancelled halfway leaves a member without a vote, which can cost the cluster its quorum.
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
    const { task, lostStorages = [] } = wasMember ? {} : await startJoin(context, clusterToJoin, names)

    try {
      // A missing vote throws and fails the job. `waitUntilComplete` returns a silent API as a result, for the repair.
      const membership = await runStep('vote', () => waitForVote(context, names, task))

      const afterJoin = await runStep('complete', () => waitUntilComplete(context, 'clusterjoin', { wasMember }))
      const { failure } = afterJoin
      const needsRepair = !afterJoin.answers
      const node = needsRepair ? await createCertificate(context, names, { task, failure }) : afterJoin
      // An API that is about to restart still answers, but the requester's next command would fail on it.
      if (!node.answers || node.isRestarting) throw new UserError('join-no-api', names, { raw: node.failure })

      // Lets Quorum's client fail over to the new node at once.
      await bestEffort(proxmox.learnNodes(), 'it is repeated every minute')
      const fingerprint = { name: translate('fingerprint', { node: host }), value: node.fingerprint ?? '' }
      await addCardFields([fingerprint])

      const warnings = wasMember
        ? []
        : await warnOfLackingStorages(proxmox, { host, members: clusterToJoin.members, lostStorages }, job.language)
      if (membership.nodes === 2 && !payload.more) warnings.push(translate('two'))
      if (needsRepair) warnings.push(translate('wasRepaired', { host }))
      if (!needsRepair && failure) warnings.push(translate('taskFailed', { host, failure }))
      if (!needsRepair && wasMember) warnings.push(translate('wasThere'))
      if (!node.shown) warnings.push(translate('unproven', { host }))
      // The join has replaced the host's certificate, so a fingerprint that quorum.yaml pins is stale.
      if (root.isPinned({ host, cluster: job.cluster })) warnings.push(translate('pin', { host, by: membership.by }))

      const values = { host, cluster: membership.cluster, by: membership.by }
      return { verified: known({ membership, node }), values, warnings, summary: { fields: [asDetail(fingerprint)] } }
    } finally {
      // `startJoin` leaves root's connection to the host open, for reading the task and for the repair.
      await task?.client.close()
    }
  },
  async leftovers({ payload: { host }, proxmox, translate }) {
    const membership = await readMembership(proxmox, host)
    // If no other member answers, nothing is known, and the failed job's card keeps listing the join as sent.
    if (!membership) return []
    // Corosync does not list the host, so nothing is left in the cluster. `undone` takes the join off that list.
    if (!membership.listed) return [{ undone: 'join' }]

    const state = translate(membership.online ? 'on' : 'off')
    return [translate('listed', { host, cluster: membership.cluster, state })]
  },
})

/** Running jobs have stored these keys. `look` is the cluster before the join, and is absent if the host is a member. */
async function readCluster({ payload: { host }, proxmox }: JoinContext) {
  const membership = await readMembership(proxmox, host)
  if (isMember(membership)) return { name: membership.cluster, member: membership.by }

  const facts = await readTargetCluster(proxmox, { avoid: [host] })
  return { name: facts.name, member: facts.member, look: facts }
}
