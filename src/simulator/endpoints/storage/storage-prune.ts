/**
 * Simulates `/nodes/{node}/storage/{storage}/prunebackups`, which applies retention options to a storage's backups. GET
 * previews which backups would be kept, and DELETE removes the others.
 *
 * The options are applied to each guest's backups separately, in order from `keep-last` to `keep-yearly`. Each option
 * skips the periods that already have a kept backup. For example, `keep-last=1,keep-daily=2` keeps the newest backup,
 * plus the newest backup of each of two earlier days. Protected backups are always kept and don't count towards any
 * limit.
 *
 * Only backup files are handled, not backups on a Proxmox Backup Server.
 */

import { parseProperties } from '../../base/properties.ts'
import { logTime } from '../../logs/local-time.ts'
import type { Volume } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { activate, requireEnabledStorage } from './storage-access.ts'

export const routes: Routes = {
  'GET /nodes/{node}/storage/{storage}/prunebackups': preview,
  'DELETE /nodes/{node}/storage/{storage}/prunebackups': prune,
}

function preview(ctx: Context) {
  return markBackups(ctx).map(({ volume, type, mark }) => ({
    volid: `${ctx.str('storage')}:${volume.name}`,
    ctime: volume.ctime,
    vmid: volume.vmid,
    type,
    mark,
  }))
}

function prune(ctx: Context) {
  const { vmid } = ctx.params
  const storage = ctx.str('storage')
  if (vmid === undefined) {
    ctx.check(`/storage/${storage}`, 'Datastore.Allocate')
  } else {
    ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
    ctx.check(`/vms/${vmid}`, 'VM.Backup')
  }

  return ctx.task('prunebackups', vmid === undefined ? storage : `${vmid}@${storage}`, () => {
    const removed = new Set(markBackups(ctx).flatMap(({ volume, mark }) => (mark === 'remove' ? volume : [])))
    const backing = activate(ctx, requireEnabledStorage(ctx, storage))
    backing.volumes = backing.volumes.filter((volume) => !removed.has(volume))
  })
}

interface MarkedBackup {
  volume: Volume
  /** The guest's type, `qemu` or `lxc`. */
  type: string
  mark?: 'keep' | 'remove' | 'protected'
}

/**
 * For each retention option, maps a time such as `2026-12-17 07:26:12` to a key that is the same for all times in the
 * same period, such as `2026-12-17` for `keep-daily`.
 */
const PERIODS: Record<string, (time: string) => string> = {
  'keep-last': (time) => time,
  'keep-hourly': (time) => time.slice(0, 13),
  'keep-daily': (time) => time.slice(0, 10),
  // Count weeks since 1970-01-01. That was a Thursday, so adding 3 days makes each week start on a Monday.
  'keep-weekly': (time) => String(Math.floor((Date.parse(time.slice(0, 10)) / 86_400_000 + 3) / 7)),
  'keep-monthly': (time) => time.slice(0, 7),
  'keep-yearly': (time) => time.slice(0, 4),
}

/**
 * Returns the selected backups, each marked as `keep`, `remove` or `protected`. Uses the request's retention options,
 * or else the storage's, and keeps everything if neither has any.
 */
function markBackups(ctx: Context): MarkedBackup[] {
  const entry = requireEnabledStorage(ctx, ctx.str('storage'))
  const options = parseProperties(ctx.optStr('prune-backups') ?? String(entry.options['prune-backups'] ?? 'keep-all=1'))
  const backups = selectBackups(ctx, activate(ctx, entry).volumes)

  const vmids = new Set(backups.map(({ volume }) => volume.vmid))
  for (const vmid of vmids) {
    const guestBackups = backups.filter(({ volume, mark }) => volume.vmid === vmid && mark === undefined)
    for (const [option, period] of Object.entries(PERIODS)) {
      keepNewest(guestBackups, Number(options[option] ?? 0), ({ volume }) => period(logTime(ctx.node, volume.ctime)))
    }
    for (const backup of guestBackups) backup.mark ??= options['keep-all'] === '1' ? 'keep' : 'remove'
  }
  return backups
}

/** Returns the backups that match the request's `vmid` and `type` filters, newest first. */
function selectBackups({ params }: Context, volumes: Volume[]): MarkedBackup[] {
  const backups: MarkedBackup[] = []
  for (const volume of volumes) {
    const [, type] = /^backup\/vzdump-(qemu|lxc)-/.exec(volume.name) ?? []
    if (type === undefined) continue
    if (params.vmid !== undefined && params.vmid !== volume.vmid) continue
    if (params.type !== undefined && params.type !== type) continue

    const backup: MarkedBackup = { volume, type }
    if (volume.protected) backup.mark = 'protected'
    backups.push(backup)
  }
  return backups.sort((a, b) => b.volume.ctime - a.volume.ctime)
}

/** Marks the newest backup of a period as kept, for the `count` most recent periods that have no kept backup yet. */
function keepNewest(backups: MarkedBackup[], count: number, periodOf: (backup: MarkedBackup) => string) {
  const covered = new Set(backups.filter(({ mark }) => mark === 'keep').map(periodOf))
  let remaining = count
  for (const backup of backups) {
    if (remaining === 0) return
    if (backup.mark !== undefined || covered.has(periodOf(backup))) continue
    covered.add(periodOf(backup))
    backup.mark = 'keep'
    remaining -= 1
  }
}
