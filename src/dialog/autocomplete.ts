/** Autocompletes a line in the web chat, with the commands that the user may run and the names that they may see. */
import { isRoleAtLeast, roleToRequest } from '../core/roles.ts'
import { chooseCluster } from '../orders/choose-cluster.ts'
import type { DispatchServices } from '../orders/events.ts'
import { readLocale } from '../orders/read-order.ts'
import { toCommandScope } from '../orders/rights.ts'
import { openValueSources } from '../orders/value-sources.ts'
import type { Entry } from '../syntax/catalogue.ts'
import { type Completion, complete } from '../syntax/complete.ts'

const maxCompletions = 20

export async function autocomplete(
  { identity, channel, text, locales }: { identity: string; channel: string; text: string; locales: string[] },
  services: DispatchServices,
): Promise<Completion[]> {
  const speaker = { identity, target: channel }
  const [{ language }, impliedCluster] = await Promise.all([
    readLocale({ ...speaker, locales }, services),
    chooseCluster(undefined, speaker, services),
  ])

  return complete(text, services.catalogue, {
    language,
    limit: maxCompletions,
    async may({ command }) {
      const scope = toCommandScope(command, impliedCluster, channel)
      const { role } = await services.access.rightsOf(identity, command, scope)
      return isRoleAtLeast(role, roleToRequest(command))
    },
    async sourcesFor({ command }: Entry, typedCluster) {
      const cluster = typedCluster ?? impliedCluster
      const isKnown = cluster === undefined || services.clusterNames.includes(cluster)
      return isKnown ? openValueSources(command, cluster, speaker, services) : undefined
    },
  })
}
