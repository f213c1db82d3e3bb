/**
 * The `whoami` command, which shows the caller's chat identity, role, cluster, language and time zone. It also works
 * for users without a role, and tells them how to get one.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../src/core/command.ts'
import type { Field } from '../src/core/message.ts'
import { any, isRoleAtLeast, type RoleScope, roles } from '../src/core/roles.ts'
import { knownClusters } from '../src/orders/choose-cluster.ts'
import { examples, phrases, text } from './whoami.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ caller, cluster, channel, translate, strings, services }) {
    const { labels, roles: roleNames } = strings
    const { identity, role, language, tz } = caller
    const person = services.access.person(identity)
    const place: RoleScope = { cluster: cluster || any, channel }
    // Only an admin without limits can use `team add`.
    const admins = services.access.whoMay('admin', { channel, everything: true })

    const poolsByRole = await Promise.all(roles.map((role) => services.access.poolsOf(identity, place, role)))
    // For each pool, list only the user's highest role, and only if it's higher than their general role. `roles` is in
    // ascending order, and the pools of one role include those of the next.
    const poolRoleLines = roles.flatMap((role, i) => {
      const pools = poolsByRole[i]!.filter((pool) => !poolsByRole[i + 1]?.includes(pool))
      return isRoleAtLeast(caller.role, role) || pools.length === 0 ? [] : [`${roleNames[role]}: ${pools.join(', ')}`]
    })
    const clusters = await knownClusters({ identity, target: channel }, services)

    const withoutRole = translate(poolRoleLines.length > 0 ? 'onlyInPools' : 'noRole')
    const fields: Field[] = [
      { name: translate('identity'), value: (person?.ids ?? [identity]).join(', ') },
      { name: translate('person'), value: person?.name ?? translate('nobody') },
      { name: labels.role, value: role === undefined ? withoutRole : roleNames[role] },
    ]
    if (poolRoleLines.length > 0) fields.push({ name: translate('inPools'), value: poolRoleLines.join('\n') })
    if (clusters.length > 0) {
      const value = clusters.includes(cluster) ? cluster : translate('noCluster', { clusters: clusters.join(', ') })
      fields.push({ name: labels.cluster, value })
    }

    const whoGivesRoles =
      admins.length > 0
        ? translate('givesValue', { admins: services.access.joinNames(admins), identity })
        : translate('givesNobody', { identity })
    fields.push(
      { name: translate('language'), value: translate('languageValue', { language }) },
      { name: translate('tz'), value: tz },
    )
    if (role !== 'admin') fields.push({ name: translate('gives'), value: whoGivesRoles })

    const title = person ? translate('titleKnown', { person: person.name, identity }) : translate('title', { identity })
    return answer({ title, fields })
  },
})
