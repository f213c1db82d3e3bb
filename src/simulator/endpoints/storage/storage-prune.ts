/**
 * `/nodes/{node}/storage/{storage}/prunebackups`: which backups the retention options keep.
 *
 * The options apply to each guest's backups, in order from `keep-last` to `keep-yearly`, and each passes over the
 * periods that already have a kept backup. For example, `keep-last=1,keep-daily=2` keeps the newest backup, and the
 * newest of each of two earlier days. Protected backups are kept and do not count.
 *
 * Only backup files are handled, not the backups on a Proxmox Backup Server.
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
  type: string
  mark?: 'keep' | 'remove' | 'protected'
}

/** The period in which a time like `2026-12-17 07:26:12` is. */
const PERIODS: Record<string, (time: string) => string> = {
  'keep-last': (time) => time,
  'keep-hourly': (time) => time.slice(0, 13),
  'keep-daily': (time) => time.slice(0, 10),
  'keep-weekly': (time) => String(Math.floor((Date.parse(time.slice(0, 10)) / 86_400_000 + 3) / 7)),
  'keep-monthly': (time) => time.slice(0, 7),
  'keep-yearly': (time) => time.slice(0, 4),
}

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

/** The backups of the requested guest and type, newest first. */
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

/** Keeps the newest backup of each of the last `count` periods that have none yet. */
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
