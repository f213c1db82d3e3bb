/**
 * The `cluster create` command, which creates a Proxmox cluster on the host that Quorum is connected to. We reject any
 * other host as the first node, because Quorum wouldn't be able to see a cluster there.
 * workers/cluster/cluster-create.ts does the work and waits for quorum, and `cluster join` adds the other nodes later.
 *
 * Nodes communicate through corosync over one or more "links", each of which is a network address of the node. With a
 * single link, a failure of that network separates the nodes, so we suggest adding a second one.
 *
 * Only root may create a cluster. If quorum.yaml has a `root:` entry or lists the host, the job goes to a worker
 * process started with `--root`. Otherwise, as is the case after `quorum setup`, the user is asked for the password.
 */

import { z } from 'zod'
import { completeLinks, describeLinks, linkOptions, listLinks } from '../../src/cluster/nodes/membership/links.ts'
import { refuseForeignAddresses } from '../../src/cluster/nodes/membership/own-addresses.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { spellNodeName } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Services } from '../../src/core/services.ts'
import { arg } from '../../src/core/values/args.ts'
import { members } from '../../src/core/work/subjects.ts'
import clusterCreate from '../../workers/cluster/cluster-create.ts'

/** The longest cluster name that Proxmox VE accepts. */
const maxNameLength = 15

export default defineCommand({
  aliases: { es: ['crear'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: [members, 'member:*'] },
  permissions: [readPermissions.cluster, readPermissions.nodes],
  workers: [clusterCreate],
  args: z.object({
    name: arg.name({ max: maxNameLength }),
    first: arg.node().optional(),
    link0: arg.text().optional(),
    link1: arg.text().optional(),
  }),
  positionals: ['name', 'first'],
  mainArguments: [],
  text: {
    en: {
      summary: 'Create a cluster on a host that is in none',
      act: 'Create a cluster',
      args: {
        name: 'Up to 15 letters, digits and hyphens; it cannot be changed later',
        first: 'First node. Default: the host that Quorum is connected to',
        link0: "Address for the first corosync link. Default: the host's own address",
        link1: 'Address for a second link, if possible on another network',
      },
      strings: {
        title: 'Create cluster {name} on {first}',
        links: 'Links',
        own: "the host's own address",
        restarts: 'The Proxmox services on {first} restart: it does not answer for some seconds. Guests keep running.',
        one: 'Only one corosync link: if its network fails, the nodes lose contact. To add a second one: {link}:ADDRESS',
        forever: 'The name cannot be changed later.',
        password: "After you confirm, you enter root's password of {first} outside the chat. Quorum does not keep it.",
        clickMenu: 'Datacenter → Cluster → "Create Cluster"',
        clickFill: 'Cluster Name: {name}; choose the address of each link, then "Create"',
      },
      errors: {
        'long-name': {
          says: 'A cluster name has up to {most} characters; "{name}" has {length}.',
          hint: 'cluster create {shorter} first:{first}',
        },
        'other-first': {
          says: 'Quorum is connected to {here}, not to {first}, so it could not see the new cluster.',
          hint: 'cluster create {name} first:{here}',
        },
      },
    },
    es: {
      summary: 'Crear un clúster en un equipo que no está en ninguno',
      act: 'Crear un clúster',
      args: {
        name: 'Hasta 15 letras, cifras y guiones; después no se puede cambiar',
        first: 'Primer nodo. Por defecto: el equipo al que está conectado Quorum',
        link0: 'Dirección para el primer enlace de corosync. Por defecto: la del equipo',
        link1: 'Dirección para un segundo enlace, si es posible en otra red',
      },
      strings: {
        title: 'Crear el clúster {name} en {first}',
        links: 'Enlaces',
        own: 'la dirección del equipo',
        restarts:
          'Los servicios de Proxmox en {first} se reinician: no responde durante unos segundos. Los guests siguen en ejecución.',
        one: 'Un solo enlace de corosync: si su red falla, los nodos pierden contacto. Para agregar otro: {link}:ADDRESS',
        forever: 'El nombre no se puede cambiar después.',
        password:
          'Después de confirmar, ingresas la contraseña de root de {first} fuera del chat. Quorum no la conserva.',
        clickMenu: 'Datacenter → Cluster → «Create Cluster»',
        clickFill: 'Cluster Name: {name}; elige la dirección de cada enlace y luego «Create»',
      },
      errors: {
        'long-name': 'El nombre de un clúster tiene hasta {most} caracteres; «{name}» tiene {length}.',
        'other-first': 'Quorum está conectado a {here} y no a {first}, así que no podría ver el clúster nuevo.',
      },
    },
  },
  phrases: {
    en: ['(create|make|set up|new|start a new) cluster', 'pvecm create'],
    es: ['crear un clúster'],
  },
  examples: [
    { input: 'cluster create pvecluster first:pve1', refuses: 'own-cluster' },
    { input: 'cluster create name-that-is-too-long first:pve1', refuses: 'long-name' },
  ],
  async plan({ args, proxmox, cluster, translate, services, signal, userError }) {
    const { name, link0, link1 } = args
    const status = await proxmox.clusterStatus({ signal })
    const localNode = status.members.find((member) => member.local)
    // The name of the host that Quorum is connected to.
    const here = localNode?.name ?? ''
    const first = spellNodeName(status.members, args.first ?? here)

    if (name.length > maxNameLength) {
      // Suggest a truncated name that doesn't end in a hyphen.
      const shorter = name.slice(0, maxNameLength).replace(/-+$/, '')
      throw userError('long-name', { arg: 'name', name, first, shorter, most: maxNameLength, length: name.length })
    }
    if (status.cluster) {
      // The host is already in a cluster. In a pasted block of commands, this counts as success if the name matches. We
      // don't read the cluster's links here, so it never counts as success if the user specified a link.
      const differsIn = status.cluster.name === name ? ['link0', 'link1'] : ['name']
      throw new UserError('own-cluster', { node: here, cluster: status.cluster.name }).withMetGoal({ differsIn })
    }
    if (first !== here) throw userError('other-first', { cluster, here, first, name })
    // The job logs in as root, so reject a host whose entry in quorum.yaml might belong to another cluster.
    services.refuseAmbiguousHost?.(first, 'member')

    // Check that the links are addresses of this host. If only `link1` was given, link 0 gets the host's own address.
    await refuseForeignAddresses(proxmox, { host: first, links: { link0, link1 } }, { signal })

    const links = completeLinks(args, { name: first, ip: localNode?.ip })
    const warnings = [translate('restarts', { first }), translate('forever')]
    if (listLinks(links).length < 2) warnings.push(translate('one', { link: link1 === undefined ? 'link1' : 'link0' }))

    const payload: z.input<typeof clusterCreate.payload> = { name, first, link0, link1 }
    if (!(await mayHaveStoredPassword(services, cluster, first))) {
      payload.asksForPassword = true
      warnings.push(translate('password', { first }))
    }

    return planJob(clusterCreate.job(payload), {
      title: translate('title', { name, first }),
      node: first,
      fields: [
        { name: translate('links'), value: describeLinks(links) || `link0: ${localNode?.ip ?? translate('own')}` },
      ],
      warnings,
      explain: {
        shell: [`pvecm create ${name}${linkOptions(links)}   # ${first}`],
        clicks: [translate('clickMenu'), translate('clickFill', { name })],
      },
      state: { here, ownAddress: localNode?.ip },
    })
  },
})

/**
 * Returns whether a worker process may already have the host's root password. The bot can't read stored passwords, so
 * it checks for a root worker, and for configuration entries that can hold a password even if their worker is stopped.
 */
async function mayHaveStoredPassword(services: Services, cluster: string, host: string): Promise<boolean> {
  const hasEntry = services.clustersWithRootEntry.includes(cluster) || services.hosts.some(({ name }) => name === host)
  return hasEntry || (await services.hasRootWorker(cluster))
}
