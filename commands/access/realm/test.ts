/**
 * The `access realm test` command, which does a dry run of a directory sync and shows which users would be added and
 * removed. The result includes an ID for those changes, which `access realm sync` requires.
 *
 * Proxmox runs even a dry run as a task, so this command queues a job (workers/access/realm-sync.ts) instead of
 * replying directly.
 */
import { z } from 'zod'
import { planSync } from '../../../src/cluster/access/sync-plan.ts'
import { defineCommand, planJob } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg } from '../../../src/core/values/args.ts'
import realmSync from '../../../workers/access/realm-sync.ts'
import { examples, text } from './test.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'changes',
  subjects: { changes: ['realm:{realm}'] },
  permissions: [readPermissions.nodes, { path: '/access', privileges: ['Sys.Audit'] }],
  workers: [realmSync],
  args: z.object({
    realm: arg.text(),
    remove: arg.boolean().default(false),
    enable: arg.boolean().default(true),
  }),
  positionals: ['realm'],
  text,
  examples,
  async plan({ translate, ...context }) {
    const { remove, enable } = context.args
    const { realm, ...plan } = await planSync(context, { dry: true })
    return planJob(realmSync.job({ realm, node: plan.node, remove, enable }), {
      title: translate('title', { realm }),
      // The job only reads the directory, so its list of users is as private as an answer.
      risk: 'reads',
      ...plan,
    })
  },
})
