/**
 * The `access list` command, which lists the entries of Proxmox's access control list (ACL): who has which role on
 * which path. Given both a user and a path, it also shows the roles that apply there, including inherited ones.
 */
import { z } from 'zod'
import { describeRoles } from '../../src/cluster/access/describe.ts'
import {
  affectsQuorumItself,
  findGrantee,
  parseAccessPath,
  readAccess,
  rolesOn,
} from '../../src/cluster/access/granting.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { describeHiddenEntries } from '../../src/core/evidence/hidden-lists.ts'
import type { Field } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import type { AclEntry } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './list.text.ts'

/** The most table rows to show. Longer tables are hard to read in a chat. */
const maxRowCount = 40

export default defineCommand({
  role: 'admin',
  risk: 'reads',
  permissions: [{ path: '/access', privileges: ['Sys.Audit'] }],
  args: z.object({ who: arg.text().optional(), path: arg.text().optional() }),
  positionals: ['who'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, services, caller, signal }) {
    // `hiddenFields` holds a warning if our API token can't see all entries.
    const [facts, quorumTokens, hiddenFields] = await Promise.all([
      readAccess(proxmox, signal),
      services.ownTokens(cluster),
      describeHiddenEntries({ proxmox, caller, signal }, ['acl', 'users']),
    ])

    const subject = args.who === undefined ? undefined : findGrantee(args.who, facts)
    const path = args.path === undefined ? undefined : parseAccessPath(args.path)
    const entries = selectEntries(facts.acl, subject, path)
    const count = entries.length

    const fields: Field[] = [...hiddenFields]
    if (subject && path !== undefined) {
      fields.push({
        name: translate('holds', { path }),
        value: describeRoles(rolesOn(facts, subject, path), caller.language),
      })
    }
    if (count > maxRowCount) fields.push({ name: '…', value: translate('more', { count: count - maxRowCount }) })

    const title = subject ? translate('titleOf', { who: subject.who, count }) : translate('title', { count })
    if (count === 0) {
      if (hiddenFields.length > 0) return answer({ title, fields })
      const text = subject ? translate('noneOf', { who: subject.who }) : translate('none')
      return answer({ title, text, fields })
    }

    const columns = [translate('path'), translate('who'), strings.labels.role, translate('below')]
    const rows = entries.slice(0, maxRowCount).map((entry) => {
      const { type, who } = entry
      const name = affectsQuorumItself({ type, who }, quorumTokens.all, facts.groups) ? translate('ours', { who }) : who
      return [entry.path, name, entry.role, entry.propagate ? strings.common.yes : strings.common.no]
    })
    return answer({ title, table: { columns, rows }, fields })
  },
})

/**
 * Sorts and filters the entries. For a specific user, group or token, we ignore `path` and return all of their entries,
 * because roles are inherited from parent paths.
 */
function selectEntries(
  acl: readonly AclEntry[],
  subject: Pick<AclEntry, 'type' | 'who'> | undefined,
  path: string | undefined,
): AclEntry[] {
  const entries = acl.toSorted((a, b) => a.path.localeCompare(b.path) || a.who.localeCompare(b.who))

  if (subject) return entries.filter(({ type, who }) => type === subject.type && who === subject.who)
  if (path !== undefined) return entries.filter((entry) => entry.path === path)
  return entries
}
