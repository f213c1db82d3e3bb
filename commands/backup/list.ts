/**
 * The `backup list` command. `backup list web1` lists all backups of one guest. Without an argument, it shows each
 * guest's newest backup, and which guests have none.
 *
 * Proxmox files backups by VMID and reuses the VMID of a deleted guest, so a backup of VMID 100 may not belong to the
 * current VM 100. We list such backups separately. A guest only counts as backed up if it has a backup of its own that
 * hasn't failed verification.
 */

import { z } from 'zod'
import { type Backup, backupId, vmidOf } from '../../src/cluster/backups/backups.ts'
import { type OwnedBackups, readAllBackups, readGuestBackups } from '../../src/cluster/backups/ownership.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { joinGuestNames } from '../../src/cluster/guests/selection.ts'
import { isTestCopy } from '../../src/cluster/guests/test-copy.ts'
import { areOnSpares, readSpareNodes } from '../../src/cluster/hosts/spare-nodes.ts'
import { storageLabel } from '../../src/cluster/storage/volumes.ts'
import { answer, defineCommand, type Plan, type PlanContext } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { readResources } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import { type Field, optionalField, type Table } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg, formatSize } from '../../src/core/values/args.ts'
import { readTestFields } from '../../src/features/restore-tests/guest-fields.ts'
import { findTestOfBackup } from '../../src/features/restore-tests/history.ts'
import type { TestHistory } from '../../src/features/restore-tests/restore-tests.ts'
import { datedResultCell, restoreTestTexts } from '../../src/features/restore-tests/texts.ts'
import type { Guest, Resources } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './list.text.ts'

const maxRows = 100
const maxNamedBackups = 10

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ guest: arg.guest().optional() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, signal } = context
    const [resources, spares] = await Promise.all([readResources(proxmox, signal), readSpareNodes(context)])

    const overview =
      args.guest === undefined
        ? await readClusterOverview(context, resources)
        : await readGuestOverview(context, resources, args.guest, vmidOf(resources, args.guest, cluster))
    refuseIfNothingRead(resources, overview.list)
    // Unreadable storages don't make the list incomplete if they're on spares (nodes that are off on purpose).
    return buildReply(context, overview, { isIncomplete: !areOnSpares(overview.list.unread, resources, spares) })
  },
})

/** The data for the reply, in the same shape for one guest and for the whole cluster. */
interface Overview {
  title: string
  list: OwnedBackups
  /** The backups to show in the table, newest first. */
  rows: Backup[]
  scope: 'cluster' | 'guest'
  /** The guest that the user asked about, if it still exists. */
  guest?: Guest | undefined
  withoutBackup: Guest[]
  /** The guests for which we couldn't check whether their VMID has been reused. */
  unchecked: Guest[]
  /** The stored results of restore tests, which check that a backup boots. */
  histories: TestHistory[]
  testFields: Field[]
}

async function readClusterOverview(context: Context, resources: Resources): Promise<Overview> {
  const list = await readAllBackups(context, resources)
  const intactBackups = list.backups.filter(({ isDamaged }) => !isDamaged)

  const backedUpVmids = new Set(intactBackups.map(({ vmid }) => vmid))
  const guests = resources.guests.filter((guest) => !guest.template && !isTestCopy(guest))
  const withoutBackup = guests.filter(({ vmid }) => !backedUpVmids.has(vmid))

  const count = guests.length - withoutBackup.length
  const title = context.translate('ofAll', { cluster: context.cluster, count, guestCount: guests.length })
  return {
    title,
    list,
    rows: keepNewestOfEachVmid(intactBackups),
    scope: 'cluster',
    withoutBackup,
    unchecked: list.unchecked,
    histories: await context.services.restoreTests.store.histories(context.cluster),
    testFields: [],
  }
}

async function readGuestOverview(
  context: Context,
  resources: Resources,
  typedGuest: string,
  vmid: number,
): Promise<Overview> {
  const { translate, caller } = context
  const list = await readGuestBackups(context, resources, vmid)
  const { backups } = list
  const guest = resources.guests.find((candidate) => candidate.vmid === vmid)

  const values = { guest: guest ? guestTitle(guest) : typedGuest, count: backups.length }
  const newestIntact = backups.find(({ isDamaged }) => !isDamaged)
  const title = newestIntact
    ? translate('ofGuest', { ...values, time: timestampMarkup(newestIntact.madeAt * 1000, caller) })
    : translate(backups.length > 0 ? 'onlyDamaged' : 'noneOfGuest', values)

  const histories = [await context.services.restoreTests.store.history(context.cluster, vmid)]
  const testFields = await readTestFields(context, resources, list)
  return { title, list, rows: backups, scope: 'guest', guest, withoutBackup: [], unchecked: [], histories, testFields }
}

function keepNewestOfEachVmid(newestFirst: readonly Backup[]): Backup[] {
  const newestByVmid = new Map<number, Backup>()
  // Go from oldest to newest, so that each newer backup replaces the one before it.
  for (const backup of newestFirst.toReversed()) newestByVmid.set(backup.vmid, backup)
  return [...newestByVmid.values()].sort((a, b) => b.madeAt - a.madeAt)
}

/** Throws if none of the backup storages could be read, because an empty list would then be misleading. */
function refuseIfNothingRead({ storages }: Resources, { backups, unread }: OwnedBackups): void {
  if (backups.length > 0) return

  const backupStorages = storages.filter(({ content }) => content.includes('backup'))
  const isNothingRead = unread.length > 0 && backupStorages.every((storage) => unread.includes(storageLabel(storage)))
  if (isNothingRead) throw new UserError('storages-unread', { storages: unread.join(', ') })
}

/** Builds the reply: a table of backups, preceded by fields for missing, damaged and doubtful ones. */
function buildReply(context: Context, overview: Overview, { isIncomplete }: { isIncomplete: boolean }): Plan {
  const { translate, strings } = context
  const { list, rows, guest } = overview
  const title = isIncomplete ? translate('partly', { title: overview.title }) : overview.title

  const fields = [
    ...overview.testFields,
    ...optionalField(translate('without'), joinGuestNames(overview.withoutBackup, strings)),
    ...optionalField(translate('unchecked'), joinGuestNames(overview.unchecked, strings)),
    ...optionalField(translate('damaged'), listIds(list.backups.filter(({ isDamaged }) => isDamaged))),
    ...optionalField(translate('earlier'), listIds(list.ofEarlierGuests)),
  ]
  if (list.unread.length > 0) {
    const value = interpolate(strings.guests.backupsUnread, { storages: list.unread.join(', ') })
    // If the list isn't incomplete, the unread storages are on spare nodes, so label the note that way instead of as a
    // warning.
    fields.push({ name: isIncomplete ? strings.common.warning : strings.hosts.spare.label, value })
  }

  // The backup to use in the suggested `backup restore` command.
  const exampleBackup = list.backups.find(({ isDamaged }) => !isDamaged) ?? rows[0]
  const canBackUp = guest !== undefined && guest.status !== 'unknown'
  if (!exampleBackup)
    return answer({ title, fields, actions: canBackUp ? [guestButton('backup run', guest.vmid, strings)] : [] })

  const nextStep = translate('next', { vmid: exampleBackup.vmid, id: backupId(exampleBackup) })
  const note = rows.length > maxRows ? `${translate('more', { count: maxRows })} ${nextStep}` : nextStep

  return answer({ title, text: note, fields, table: buildTable(context, overview) })
}

function buildTable({ translate, strings, caller }: Context, { rows, histories, scope }: Overview): Table {
  const testsByVmid = new Map(histories.map(({ vmid, tests }) => [vmid, tests]))
  const findTest = (backup: Backup) => findTestOfBackup(testsByVmid.get(backup.vmid) ?? [], backup)

  const { labels, guests: texts } = strings
  const vmid: Column = { heading: 'VMID', cellOf: (backup) => String(backup.vmid) }
  const notes: Column = { heading: texts.notes, cellOf: (backup) => buildNotesCell(backup, strings) }
  const made: Column = { heading: translate('made'), cellOf: ({ madeAt }) => timestampMarkup(madeAt * 1000, caller) }
  const size: Column = { heading: labels.size, cellOf: ({ bytes }) => formatSize(bytes) }
  const storage: Column = { heading: labels.storage, cellOf: (backup) => storageLabel(backup.storage) }
  const id: Column = { heading: texts.backup, cellOf: backupId }
  const test: Column = {
    heading: restoreTestTexts[caller.language].test,
    cellOf: (backup) => datedResultCell(findTest(backup), caller),
  }

  // A phone only has room for the first columns. They name the guest if the list covers the whole cluster, and they
  // include the restore test only if some backup has been tested.
  const first = scope === 'cluster' ? [vmid, notes, made] : [made, size]
  const others = scope === 'cluster' ? [size, storage, id] : [vmid, notes, storage, id]
  const columns = rows.some(findTest) ? [...first, test, ...others] : [...first, ...others, test]

  return tableOf(
    columns.map(({ heading }) => heading),
    rows.slice(0, maxRows).map((backup) => columns.map(({ cellOf }) => cellOf(backup))),
  )
}

interface Column {
  heading: string
  cellOf(backup: Backup): string | Cell
}

const buildNotesCell = ({ isDamaged, notes }: Backup, { backups }: Context['strings']): string | Cell =>
  isDamaged ? { text: `${notes} (${backups.damaged})`.trim(), tone: 'bad' } : notes

function listIds(backups: readonly Backup[]): string {
  const ids = backups.slice(0, maxNamedBackups).map((backup) => `${backup.vmid} ${backupId(backup)}`)
  if (backups.length > maxNamedBackups) ids.push('…')
  return ids.join(', ')
}
