/**
 * The `hello` command, which replies to a greeting or a thank-you. A greeting gets a one-line summary of the cluster
 * and a few commands to try first.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../src/core/command.ts'
import { isWorking } from '../src/core/evidence/guest-condition.ts'
import { listUpNodes } from '../src/core/evidence/node-liveness.ts'
import { bestEffort } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import type { ProxmoxPort } from '../src/core/ports.ts'
import { isRoleAtLeast } from '../src/core/roles.ts'
import { arg } from '../src/core/values/args.ts'
import { withInvitation } from '../src/features/course/invitation.ts'
import { examples, phrases, text } from './hello.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({ to: arg.choice(['hello', 'thanks']).default('hello') }),
  positionals: ['to'],
  text,
  phrases,
  examples,
  async plan({ args, caller, cluster, proxmox, translate, services, signal }) {
    const userName = services.access.person(caller.identity)?.name
    const title = translate(args.to, { name: userName === undefined ? '' : `, ${userName}` })
    if (args.to === 'thanks') return answer({ title })

    // Leave out the cluster summary if the user may not see it or Proxmox doesn't respond, but still greet them.
    const state = isRoleAtLeast(caller.role, 'viewer') && cluster !== '' ? await readState(proxmox, signal) : undefined

    // Only suggest creating a cluster on an empty standalone host. A host with guests is already in use on its own.
    const isNewHost = state !== undefined && 'node' in state && state.guestCount === 0
    const lines: string[] = []
    if (state) lines.push('node' in state ? translate('host', state) : translate('cluster', { cluster, ...state }))
    lines.push(translate(isNewHost ? 'tryHosts' : 'tryCluster'))

    // `withInvitation` adds a line about the training course, if this installation has one.
    return answer(withInvitation({ title, text: lines.join('\n') }, services, caller.language))
  },
})

/** A summary of either a standalone host (named by `node`) or a cluster. */
type ClusterState = { node: string; guestCount: number } | { online: number; nodes: number; running: number }

/** Counts the nodes and guests for the greeting. Returns `undefined` if Proxmox can't be read. */
async function readState(proxmox: ProxmoxPort, signal: AbortSignal): Promise<ClusterState | undefined> {
  const requests = Promise.all([proxmox.resources({ signal }), proxmox.clusterStatus({ signal })])
  const replies = await bestEffort(requests, 'The greeting then says nothing about the cluster.')
  if (!replies) return undefined

  const [{ nodes, guests }, status] = replies
  if (!status.cluster) return { node: nodes[0]?.name ?? '', guestCount: guests.length }

  const upNodes = listUpNodes(nodes)
  const working = guests.filter((guest) => upNodes.includes(guest.node) && isWorking(guest))
  return { online: upNodes.length, nodes: nodes.length, running: working.length }
}
