/**
 * Decides which names a user is offered as the values of a command's arguments. Forms, Slack's option lists and the
 * autocompletion of Discord and the web chat all use this.
 *
 * A chat asks for these values before a command is sent, and so before the command's own role check.
 */
import type { Command } from '../core/command.ts'
import type { Speaker } from '../core/direct-messages.ts'
import { isRoleAtLeast, type RoleScope, roleToRequest } from '../core/roles.ts'
import type { ValueSources } from '../syntax/completion-values.ts'
import type { DispatchServices } from './events.ts'
import { toCommandScope, toRoleScope } from './rights.ts'

export type ValueServices = Pick<DispatchServices, 'access' | 'clusters' | 'hosts' | 'drafts'> & {
  jobs: Pick<DispatchServices['jobs'], 'list'>
  incidents: Pick<DispatchServices['incidents'], 'list'>
}

/**
 * Returns the sources of the values that the user may see, or `undefined` if they may not request the command.
 * @param cluster empty or `undefined` if the command has no cluster, or the user has yet to choose one
 */
export async function openValueSources(
  command: Command,
  cluster: string | undefined,
  { identity, target }: Speaker,
  services: ValueServices,
): Promise<ValueSources | undefined> {
  const { access, clusters, jobs, incidents } = services
  const rights = await access.rightsOf(identity, command, toCommandScope(command, cluster, target))
  if (!isRoleAtLeast(rights.role, roleToRequest(command))) return undefined

  async function keepVisible<Item>(items: Item[], scopeOf: (item: Item) => RoleScope): Promise<Item[]> {
    const isVisible = await Promise.all(items.map((item) => access.may(identity, 'viewer', scopeOf(item))))
    return items.filter((_, i) => isVisible[i])
  }

  const sources: ValueSources = {
    cluster: rights.cluster,
    proxmox: command.scope !== 'cluster' ? undefined : clusters.open(rights),
    listJobs: (filter) =>
      jobs.list({ ...filter, isVisible: (job) => access.may(identity, 'viewer', toRoleScope(job, target)) }),
    listIncidents: async (filter) =>
      keepVisible(await incidents.list(filter), (incident) => ({ cluster: incident.cluster, channel: target })),
  }
  // Hosts and HA groups belong to no pool, so only a role for the whole cluster covers them.
  if (rights.role !== undefined && rights.pools === undefined) sources.ownNames = services
  return sources
}
