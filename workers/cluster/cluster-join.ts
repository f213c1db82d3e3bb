/**
 * The job of `cluster join`: joins one host to the cluster.
 *
 * The host restarts its cluster services and gets a new certificate while it joins, so its own task is not proof
 * enough. The join has succeeded when a member sees the host's vote, the task has ended, and the other nodes can use
 * the host's API. If the certificate is missing, a restart of pveproxy (the API server) creates it. The same checks
 * repair a host that is a member already.
 *
 * After a crash the stored step `cluster` still says that the host had to join. `startJoin` sends no second request if
 * the cluster lists the host by now or its join task is found, and an unfinished wait starts over.
 */

import { z } from 'zod'
import { isMember, readMembership, readTargetCluster } from '../../src/cluster/nodes/membership/join-facts.ts'
import { warnOfLackingStorages } from '../../src/cluster/nodes/membership/join-storages.ts'
import { createCertificate, waitForVote, waitUntilComplete } from '../../src/cluster/nodes/membership/joined-node.ts'
import { forEachLink } from '../../src/cluster/nodes/membership/links.ts'
import { startJoin } from '../../src/cluster/nodes/membership/start-join.ts'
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
    /** Another host joins right after this one, so the warning about two nodes is omitted. */
    more: z.boolean().optional(),
  }),
  permissions: [{ rootOnly: 'POST /cluster/config/join' }, { path: '/', privileges: ['Sys.Audit'] }],
  locks: () => ['cluster'],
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

    // The result of this step is stored. It has the facts of the cluster, as `look`, only if the host still has to join.
    const {
      name: cluster,
      member,
      look: target,
    } = await runStep('cluster', async () => {
      const membership = await readMembership(proxmox, host)
      if (isMember(membership)) return { name: membership.cluster, member: membership.by }

      const facts = await readTargetCluster(proxmox, { avoid: [host] })
      return { name: facts.name, member: facts.member, look: facts }
    })
    const wasMember = !target
    const names = { host, cluster, member, job: job.id }
    const { task, lostStorages = [] } = wasMember ? {} : await startJoin(context, target, names)

    try {
      const membership = await runStep('vote', () => waitForVote(context, names, task))

      const afterJoin = await runStep('complete', () => waitUntilComplete(context, 'clusterjoin', { wasMember }))
      const { failure } = afterJoin
      const needsCertificate = !afterJoin.answers
      const node = needsCertificate ? await createCertificate(context, names, { task, failure }) : afterJoin
      if (!node.answers || node.isRestarting) throw new UserError('join-no-api', names, { raw: node.failure })

      // Without this, the new node could not stand in for the others until the next minute.
      await bestEffort(proxmox.learnNodes(), 'it is repeated every minute')
      const fingerprint = { name: translate('fingerprint', { node: host }), value: node.fingerprint ?? '' }
      await addCardFields([fingerprint])

      const warnings = wasMember
        ? []
        : await warnOfLackingStorages(proxmox, { host, members: target.members, lostStorages }, job.language)
      if (membership.nodes === 2 && !payload.more) warnings.push(translate('two'))
      if (needsCertificate) {
        warnings.push(translate('wasRepaired', { host }))
      } else {
        if (failure) warnings.push(translate('taskFailed', { host, failure }))
        if (wasMember) warnings.push(translate('wasThere'))
      }
      if (!node.shown) warnings.push(translate('unproven', { host }))
      if (root.isPinned({ host, cluster: job.cluster })) warnings.push(translate('pin', { host, by: membership.by }))

      return {
        verified: known({ membership, node }),
        values: { host, cluster: membership.cluster, by: membership.by },
        warnings,
        summary: { fields: [asDetail(fingerprint)] },
      }
    } finally {
      await task?.client.close()
    }
  },
  async leftovers({ payload: { host }, proxmox, translate }) {
    const membership = await readMembership(proxmox, host)
    if (!membership) return []
    if (!membership.listed) return [{ undone: 'join' }]

    const state = translate(membership.online ? 'on' : 'off')
    return [translate('listed', { host, cluster: membership.cluster, state })]
  },
})
