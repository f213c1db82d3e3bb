/**
 * The worker for `access realm test` and `access realm sync`, which import the users and groups of a realm (an LDAP or
 * Active Directory server) into Proxmox.
 *
 * Both commands begin with a dry run, whose task log lists the changes. A test stops there, and prints a sync command
 * that includes an ID of that list (`seen:…`). A sync only continues if its own dry run produces the same ID, so users
 * get the changes that they reviewed. The log doesn't list group memberships, so we store them before the sync and
 * compare them afterwards.
 *
 * After a crash, the job finds the dry run and the sync task again by their type and realm. The ID comparison (the
 * `judge` step) isn't repeated once its result is stored.
 */
import { z } from 'zod'
import { type AccessClient, accessClient, affectsQuorumItself } from '../../src/cluster/access/granting.ts'
import { compareMembers, type GroupMembers, selectSyncedGroups } from '../../src/cluster/access/realm-members.ts'
import {
  changesId,
  directoryErrorCode,
  parseRealmChanges,
  parseSkippedNames,
  type RealmChanges,
  type SkippedNames,
  syncArgs,
  syncParams,
} from '../../src/cluster/access/realms.ts'
import { syncText } from '../../src/cluster/access/sync-plan.ts'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import { UserError } from '../../src/core/errors.ts'
import type { Field } from '../../src/core/message.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { Version } from '../../src/proxmox/port.ts'
import { text } from './realm-sync.text.ts'

/**
 * How many skipped names to list before shortening the list. Active Directory has about 30 built-in groups that are
 * skipped for having a space in their name, and those must not crowd out the site's own groups.
 */
const maxSkippedCount = 60

/** The stored result of the dry run. The optional fields are missing if an earlier release started the job. */
interface DryRunResult extends RealmChanges {
  /** The users and groups that the sync skips because Proxmox doesn't accept their names. */
  skipped?: SkippedNames
  /** The realm's groups and their members before the sync. */
  groupsBefore?: GroupMembers[]
}

const SyncPayload = z.object({
  realm: z.string(),
  node: z.string(),
  /** Whether to remove users that are no longer in the directory, along with their permissions. */
  remove: z.boolean(),
  /** Whether new users can log in immediately. */
  enable: z.boolean(),
  /** The ID of the changes that the user reviewed. If omitted, the job only does the dry run. */
  seen: z.string().optional(),
})

type Context = RunContext<z.output<typeof SyncPayload>, typeof text.en>
type SyncOutcome = OutcomeWith<'realm' | 'what'>

export default defineWorker({
  payload: SyncPayload,
  permissions: [
    { path: '/access/realm/{realm}', privileges: ['Realm.AllocateUser', 'Sys.Audit'], token: 'access' },
    { path: '/access/groups', privileges: ['Sys.Audit', 'User.Modify'], token: 'access' },
  ],
  locks: () => ['access'],
  text,
  steps: ['test', 'judge', 'sync', 'check'],
  async run(context) {
    const { payload, job, access, step } = context
    const client = accessClient(access, job.cluster)
    const version = await client.version()

    const dryRunUpid = await runSyncTask(context, client, version, 'test')
    const judge = () => judgeDryRun(context, client, dryRunUpid)

    // A test stops here, so the dry run's log is its result.
    if (payload.seen === undefined) {
      const changes = await step.verify('judge', judge)
      return step.finish(changes, describeTest(context, changes))
    }

    const changes = await step.run('judge', judge)
    await runSyncTask(context, client, version, 'sync')
    return step.verify('check', () => checkSync(context, client, changes))
  },
})

/** Starts the Proxmox task for the dry run or the real sync, waits for it, and returns its task ID (UPID). */
async function runSyncTask(
  { payload, step }: Context,
  client: AccessClient,
  version: Version,
  stepName: 'test' | 'sync',
): Promise<string> {
  const { realm, node, remove, enable } = payload
  const dry = stepName === 'test'

  const upid = await step.startTask(stepName, {
    node,
    types: [dry ? 'auth-realm-sync-test' : 'auth-realm-sync'],
    by: client,
    isOurs: async ({ id }) => id === realm,
    send: () => client.syncRealm(realm, syncParams({ remove, enable, dry }, version), { prefer: node }),
  })
  await step.waitForTask(stepName, upid).catch(async (error: unknown) => {
    throw await explainFailure(error, client, realm)
  })
  return upid
}

/** Parses the dry run's log, and throws if the changes are unsafe or aren't the ones that the user reviewed. */
async function judgeDryRun(context: Context, client: AccessClient, upid: string): Promise<DryRunResult> {
  const { payload, proxmox, userError } = context
  const { realm, seen } = payload

  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: 0 })
  const groups = await client.accessGroups()
  const changes = parseRealmChanges(lines)

  requireOwnAccountsKept(context, changes, groups)
  if (seen !== undefined && seen !== changesId(changes)) {
    // `more` has the options to repeat in the command that we suggest, such as ` remove:true`.
    throw userError('realm-changed', { realm, more: syncArgs(payload), ...countChanges(changes) })
  }
  return { ...changes, skipped: parseSkippedNames(lines, realm), groupsBefore: selectSyncedGroups(groups, realm) }
}

/** Throws `realm-ours` if the sync would remove one of Quorum's own accounts or its permissions. */
function requireOwnAccountsKept(context: Context, { removes, purges }: RealmChanges, groups: GroupMembers[]): void {
  const { payload, job, access, userError } = context

  const ownTokens = access.own(job.cluster)
  // Strip the type from entries such as `user maria@school`. Only user names contain an `@`.
  const affectedNames = [...removes, ...purges].map((account) => account.split(' ')[1]!)
  const who = affectedNames.find((name) =>
    affectsQuorumItself({ type: name.includes('@') ? 'user' : 'group', who: name }, ownTokens, groups),
  )
  if (who !== undefined) throw userError('realm-ours', { realm: payload.realm, who })
}

/** Builds the result of a test, with the command that applies its changes. */
function describeTest(context: Context, changes: DryRunResult): SyncOutcome {
  const { payload, job, translate } = context
  const { realm } = payload

  const syncCommand = `access realm sync ${realm}${syncArgs(payload)} seen:${changesId(changes)}`
  return {
    values: { realm, what: translate('would', countChanges(changes)) },
    fields: [...listChanges(context, changes), { name: translate('next'), value: syncCommand }],
    warnings: [...warnOfDisabledUsers(context, changes), syncText[job.language].members],
  }
}

/** Throws unless the sync has added and removed the accounts that the dry run listed. */
async function checkSync(context: Context, client: AccessClient, changes: DryRunResult): Promise<SyncOutcome> {
  const { payload, job, translate, userError } = context
  const { realm } = payload

  const [users, groups] = await Promise.all([client.users(), client.accessGroups()])
  // Use the same format as the dry run's lists, such as `user maria@school` or `group teachers-school`.
  const existingAccounts = [...users.map(({ id }) => `user ${id}`), ...groups.map(({ group }) => `group ${group}`)]
  const missing = changes.adds.find((account) => !existingAccounts.includes(account))
  if (missing !== undefined) throw userError('realm-not-there', { who: missing })

  const remaining = changes.removes.find((account) => existingAccounts.includes(account))
  if (remaining !== undefined) throw userError('realm-still-there', { who: remaining })

  const groupsAfter = selectSyncedGroups(groups, realm)
  const { userCount, fields } = compareMembers(changes.groupsBefore ?? groupsAfter, groupsAfter, job.language)
  const accounts = translate('did', countChanges(changes))
  return {
    values: { realm, what: userCount === 0 ? accounts : translate('regrouped', { accounts, userCount }) },
    fields: [...fields, ...listChanges(context, changes)],
    warnings: warnOfDisabledUsers(context, changes),
  }
}

const warnOfDisabledUsers = ({ payload, translate }: Context, { adds }: RealmChanges): string[] =>
  payload.enable || adds.length === 0 ? [] : [translate('disabled')]

/** Builds the card's fields that list the added, removed, overwritten and skipped accounts. */
function listChanges(context: Context, { adds, removes, purges, overwrites, skipped }: DryRunResult): Field[] {
  const { job, translate, strings } = context
  const joinNames = (names: readonly string[]) => joinFirstNames(names, job.language) || strings.common.none

  const fields = [
    { name: translate('comes'), value: joinNames(adds) },
    { name: translate('goes'), value: joinNames(removes) },
  ]
  if (purges.length > 0) fields.push({ name: translate('rights'), value: joinNames(purges) })
  if (overwrites.length > 0) fields.push({ name: translate('overwritten'), value: joinNames(overwrites) })
  return [
    ...fields,
    ...listSkipped(context, 'skippedGroups', skipped?.groups),
    ...listSkipped(context, 'skippedUsers', skipped?.users),
  ]
}

function listSkipped(
  { job, translate }: Context,
  label: 'skippedGroups' | 'skippedUsers',
  names: readonly string[] = [],
): Field[] {
  if (names.length === 0) return []

  const value = translate('skippedWhy', { names: joinFirstNames(names, job.language, maxSkippedCount) })
  return [{ name: translate(label), value }]
}

const countChanges = ({ adds, removes, keeps }: RealmChanges) => ({ adds: adds.length, removes: removes.length, keeps })

/** Returns a more specific error if the directory server caused the failure, or else the original error. */
async function explainFailure(error: unknown, client: AccessClient, realm: string): Promise<unknown> {
  const code = error instanceof UserError && error.raw !== undefined ? directoryErrorCode(error.raw) : undefined
  if (code === undefined) return error
  const { server1 = '', bind_dn = '-' } = await client.realmOptions(realm)
  return new UserError(code, { realm, server: server1, bind: bind_dn }, { raw: (error as UserError).raw })
}
