/**
 * Warns about backup jobs that would fail if a storage is removed or restricted. Proxmox doesn't check for this, so the
 * user would otherwise only find out when the jobs next run.
 */

import { joinFirstNames } from '../../core/cards/name-list.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { describeReason, observe } from '../../core/observed.ts'
import type { Proxmox, StorageConfig } from '../../proxmox/port.ts'
import type { StorageSettings } from './storage-params.ts'

const texts = defineTexts({
  en: {
    jobs: 'These backup jobs write to {storage}, and will fail on each node where it no longer takes backups: {jobs}.',
    unread: 'Whether backup jobs write to {storage} is unknown: {reason}',
  },
  es: {
    jobs: 'Estos trabajos de respaldo escriben en {storage}, y fallarán en cada nodo donde ya no acepte respaldos: {jobs}.',
    unread: 'No se sabe si hay trabajos de respaldo que escriben en {storage}: {reason}',
  },
})

/**
 * Returns a warning if enabled backup jobs write to the storage and the new settings would break them.
 * @param changes The new settings. To check a removal, pass `disabled: true`.
 */
export async function warnOfBackupJobs(
  proxmox: Proxmox,
  current: StorageConfig,
  { content, nodes, disabled }: StorageSettings,
  { language, signal }: { language: Language; signal: AbortSignal },
): Promise<string[]> {
  const { storage } = current
  const isLostEverywhere = disabled === true || content?.includes('backup') === false
  // A storage without `nodes` is available on all of them, so any new list counts as losing some.
  const losesNodes = Array.isArray(nodes) && !current.nodes?.every((node) => nodes.includes(node))
  if (!current.content.includes('backup') || !(isLostEverywhere || losesNodes)) return []

  const jobs = await observe(proxmox.backupJobs({ signal }))
  if (!jobs.isKnown)
    return [interpolate(texts[language].unread, { storage, reason: describeReason(jobs.reason, language) })]

  const ids = jobs.value
    .filter((job) => job.enabled && job.storage === storage)
    // A job without a `node` runs on all nodes.
    .filter(({ node }) => isLostEverywhere || node === undefined || !nodes?.includes(node))
    .map(({ id }) => id)
  return ids.length === 0 ? [] : [interpolate(texts[language].jobs, { storage, jobs: joinFirstNames(ids, language) })]
}
