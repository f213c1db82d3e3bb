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
import { examples, phrases, text } from './create.text.ts'

/** The longest cluster name that Proxmox VE accepts. */
const maxNameLength = 15

export default defineCommand({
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
  text,
  phrases,
  examples,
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
      throw new UserError('own-cluster', { node: here, cluster: status.cluster.name }).withAlreadyDone({ differsIn })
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
