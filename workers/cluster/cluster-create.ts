import { z } from 'zod'
import { logInAsRoot, readFailure, readRootPassword } from '../../src/cluster/hosts/root-login.ts'
import { refuseForeignLinks, wrongHostsEntry } from '../../src/cluster/nodes/membership/join-rules.ts'
import { completeLinks } from '../../src/cluster/nodes/membership/links.ts'
import { Refused } from '../../src/core/errors.ts'
import { membershipChanges, membershipWithinMs } from '../../src/core/expected.ts'
import { known, type Observed, observe } from '../../src/core/observed.ts'
import type { ProxmoxPort } from '../../src/core/ports.ts'
import { defineWorker } from '../../src/core/worker.ts'
import type { ClusterStatus } from '../../src/proxmox/port.ts'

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

    const hostCheck = await step('look', () => checkHost(proxmox, payload))
    // Earlier releases stored `true` as the result of this step.
    const links = hostCheck.links ?? { link0, link1 }

    const login = { host: first, cluster: job.cluster }
    const password = await readRootPassword({ root, words, secret }, 'password', login)
    const host = await logInAsRoot(root, login, password)

    try {
      await expectChanges(membershipChanges(first), { forMs: membershipWithinMs })
      const upid = await effect('create', {
        node: first,
        types: ['clustercreate'],
        by: host,
        isOurs: async ({ id }) => id === name,
        send: () => host.createCluster({ clustername: name, ...links }),
      })

      let status: Observed<ClusterStatus> | undefined
      const checkQuorum = async () => {
        status = await observe(proxmox.clusterStatus())
        const cluster = status.isKnown ? status.value.cluster : undefined
        if (cluster?.quorate && cluster.name === name) return true

        const failure = await readFailure(host, upid)
        if (failure !== undefined) throw new Refused('create-failed', { name, first }, { raw: failure })
        return undefined
      }

      return await step('quorum', async () => {
        const isQuorate = await until(checkQuorum, { everyMs: 1000, withinMs: quorumWithinMs })
        if (status?.isKnown === false) return { verified: status }
        if (!isQuorate) throw new Refused('create-no-quorum', { name, first, seconds: quorumWithinMs / 1000 })

        return { verified: known({ isQuorate }), values: { name, first }, warnings: payload.more ? [] : [say('alone')] }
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

/**
 * Returns the corosync links that the cluster is created with.
 * @throws Refused if another host answers, if it is in another cluster, or if its addresses do not fit
 */
async function checkHost(
  proxmox: ProxmoxPort,
  payload: { name: string; first: string; link0?: string | undefined; link1?: string | undefined },
) {
  const { name, first, link0, link1 } = payload

  const { cluster, members } = await proxmox.clusterStatus()
  const localNode = members.find((member) => member.local)
  const localName = localNode?.name ?? ''
  if (localName !== first) throw new Refused('join-other-host', { host: first, now: localName })
  if (cluster && cluster.name !== name) throw new Refused('own-cluster', { node: first, cluster: cluster.name })

  const [addresses, hosts] = await Promise.all([proxmox.addresses(first), proxmox.hostsFile(first)])
  refuseForeignLinks({ name: first, addresses }, { link0, link1 })

  const wrongAddress = wrongHostsEntry({ name: first, hosts, addresses })
  if (wrongAddress !== undefined) throw new Refused('join-hosts-file', { host: first, address: wrongAddress })

  return { links: completeLinks(payload, { name: first, ip: localNode?.ip }) }
}
