/**
 * The `access realm sync` command, which imports the users and groups of a directory (Active Directory or LDAP) into
 * Proxmox.
 *
 * A sync can delete accounts along with all their permissions, so it takes two commands. First, `access realm test`
 * does a dry run and shows the changes with an ID. The user then passes that ID to this command as `seen:`. The worker,
 * workers/access/realm-sync.ts, repeats the dry run and only syncs if the changes are still the same.
 */
import { z } from 'zod'
import { tokenWarnings } from '../../../src/cluster/access/describe.ts'
import { syncArgs } from '../../../src/cluster/access/realms.ts'
import { planSync, syncText } from '../../../src/cluster/access/sync-plan.ts'
import { defineCommand, planJob } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg } from '../../../src/core/values/args.ts'
import realmSync from '../../../workers/access/realm-sync.ts'
import { examples, phrases, text } from './sync.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  alsoNeeds: ['access-approval'],
  subjects: { changes: ['realm:{realm}'] },
  permissions: [readPermissions.nodes, { path: '/access', privileges: ['Sys.Audit'] }],
  workers: [realmSync],
  args: z.object({
    realm: arg.text(),
    seen: arg.text().optional(),
    remove: arg.boolean().default(false),
    enable: arg.boolean().default(true),
  }),
  positionals: ['realm'],
  text,
  phrases,
  examples,
  async plan({ translate, userError, ...context }) {
    const { args, cluster, services, caller } = context
    const { remove, enable, seen } = args
    // `planSync` finds the realm and builds the parts of the plan that a sync has in common with a test.
    const [{ realm, ...plan }, quorumTokens] = await Promise.all([
      planSync(context, { dry: false }),
      services.ownTokens(cluster),
    ])
    if (seen === undefined) throw userError('realm-look-first', { realm, more: syncArgs(args) })

    const warnings = [
      syncText[caller.language].members,
      translate('rightless'),
      ...tokenWarnings(quorumTokens.access, caller.language),
    ]
    if (remove) warnings.unshift(translate('removes'))

    return planJob(realmSync.job({ realm, node: plan.node, remove, enable, seen }), {
      ...plan,
      title: translate('title', { realm, seen }),
      fields: [...plan.fields, { name: translate('seen'), value: translate('seenText', { seen }) }],
      warnings,
    })
  },
})
