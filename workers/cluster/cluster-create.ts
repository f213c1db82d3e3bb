import { z } from 'zod'
import { refuseForeignLinks, wrongHostsEntry } from '../../src/cluster/nodes/membership/join-rules.ts'
import { completeLinks } from '../../src/cluster/nodes/membership/links.ts'
import { logInAsRoot, readFailure, readRootPassword } from '../../src/cluster/nodes/root-login.ts'
import { Refused } from '../../src/core/errors.ts'
import { membershipChanges, membershipWithinMs } from '../../src/core/expected.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Corosync and pmxcfs restart; until then the API refuses tokens. */
const quorumWithinMs = 120_000

/** Creates a cluster with one host. It has succeeded when the host has quorum. */
export default defineWorker({
  payload: z.object({
    name: z.string(),
    first: z.string(),
    link0: z.string().optional(),
    link1: z.string().optional(),
    /** More hosts join right after this job, so the warning about a single node is omitted. */
    more: z.boolean().optional(),
  }),
  needs: [{ rootOnly: 'POST /cluster/config' }, { path: '/', privileges: ['Sys.Audit'] }],
  locks: () => ['cluster'],
  unstoppable: true,
  text: {
    en: {
      steps: {
        look: 'Check the host',
        password: "Ask for root's password",
        create: 'Create the cluster',
        quorum: 'Wait for quorum',
      },
      done: 'Cluster {name} created: {first} has quorum',
      words: {
        alone: 'The cluster has only one node. To add another: cluster join HOST',
        stands: '{first} is in the cluster {name}',
      },
      refusals: {
        'create-failed': {
          says: 'Proxmox reported an error while creating {name}.',
          hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # on {first}',
        },
        'create-no-quorum': {
          says: '{name} was created on {first}, but has no quorum after {seconds} s.',
          hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # on {first}',
        },
      },
    },
    es: {
      steps: {
        look: 'Revisar el equipo',
        password: 'Pedir la contraseña de root',
        create: 'Crear el clúster',
        quorum: 'Esperar el quórum',
      },
      done: 'Clúster {name} creado: {first} tiene quórum',
      words: {
        alone: 'El clúster tiene un solo nodo. Para agregar otro: cluster join HOST',
        stands: '{first} está en el clúster {name}',
      },
      refusals: {
        'create-failed': {
          says: 'Proxmox informó un error al crear {name}.',
          hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # en {first}',
        },
        'create-no-quorum': {
          says: '{name} se creó en {first}, pero no tiene quórum después de {seconds} s.',
          hint: 'pvecm status; journalctl -u corosync -u pve-cluster   # en {first}',
        },
      },
    },
  },
  async run({ payload, proxmox, root, words, job, step, effect, secret, until, say, expectChanges }) {
    const { name, first, link0, link1 } = payload
    const looked = await step('look', async () => {
      const { cluster, members } = await proxmox.clusterStatus()
      const local = members.find((member) => member.local)
      const here = local?.name ?? ''
      if (here !== first) throw new Refused('join-other-host', { host: first, now: here })
      if (cluster && cluster.name !== name) throw new Refused('own-cluster', { node: first, cluster: cluster.name })
      const [addresses, hosts] = await Promise.all([proxmox.addresses(first), proxmox.hostsFile(first)])
      refuseForeignLinks({ name: first, addresses }, { link0, link1 })
      const elsewhere = wrongHostsEntry({ name: first, hosts, addresses })
      if (elsewhere !== undefined) throw new Refused('join-hosts-file', { host: first, address: elsewhere })
      return { links: completeLinks(payload, { name: first, ip: local?.ip }) }
    })
    // Earlier releases stored `true` as the result of this step.
    const links = looked.links ?? { link0, link1 }
    const place = { host: first, cluster: job.cluster }
    const host = await logInAsRoot(root, place, await readRootPassword({ root, words, secret }, 'password', place))
    try {
      await expectChanges(membershipChanges(first), { forMs: membershipWithinMs })
      const upid = await effect('create', {
        node: first,
        types: ['clustercreate'],
        by: host,
        isOurs: async ({ id }) => id === name,
        send: () => host.createCluster({ clustername: name, ...links }),
      })
      return await step('quorum', async () => {
        const hasQuorum = async () => {
          const status = await proxmox.clusterStatus().catch(() => undefined)
          if (status?.cluster?.quorate && status.cluster.name === name) return true
          const raw = await readFailure(host, upid)
          if (raw !== undefined) throw new Refused('create-failed', { name, first }, { raw })
          return undefined
        }
        if (!(await until(hasQuorum, { everyMs: 1000, withinMs: quorumWithinMs }))) {
          throw new Refused('create-no-quorum', { name, first, seconds: quorumWithinMs / 1000 })
        }
        return { values: { name, first }, warnings: payload.more ? [] : [say('alone')] }
      })
    } finally {
      await host.close()
    }
  },
  async leftovers({ payload: { first }, proxmox, say }) {
    const { cluster } = await proxmox.clusterStatus()
    return cluster ? [say('stands', { first, name: cluster.name })] : []
  },
})
