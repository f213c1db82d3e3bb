/**
 * Health check that finds ZFS pools that are degraded or have errors.
 *
 * Proxmox's pool list only has a one-word health for each pool, and `ONLINE` can hide damaged data or a failing disk.
 * So we also fetch the details of each online pool, which correspond to the output of `zpool status`.
 */

import { quote } from '../../../core/observed.ts'
import { isMissingProgram } from '../../../proxmox/errors/faults.ts'
import type { ZfsDetails, ZfsRow } from '../../../proxmox/replies/health.ts'
import { type Check, defineFindingKind, type Finding, finding, type Result } from '../check.ts'
import { unknown, unknownAfter } from '../unknown.ts'

const unhealthy = defineFindingKind({
  id: 'zfs-unhealthy',
  severity: 'critical',
  en: {
    says: 'ZFS pool {pool} on {node} is {health}.',
    advice: 'On the node, `zpool status -x` names the disk to replace.',
  },
  es: {
    says: 'El pool ZFS {pool} en {node} está {health}.',
    advice: 'En el nodo, `zpool status -x` indica qué disco reemplazar.',
  },
})
const dataErrors = defineFindingKind({
  id: 'zfs-data-errors',
  severity: 'critical',
  en: {
    says: 'ZFS pool {pool} on {node} has damaged data.',
    advice: 'On the node, `zpool status -v {pool}` lists what to restore from a backup.',
  },
  es: {
    says: 'El pool ZFS {pool} en {node} tiene datos dañados.',
    advice: 'En el nodo, `zpool status -v {pool}` indica qué restaurar de un respaldo.',
  },
})
const en = { advice: 'On the node, `zpool status {pool}` says what to do.' } as const
const es = { advice: 'En el nodo, `zpool status {pool}` indica qué hacer.' } as const
const diskFaults = defineFindingKind({
  id: 'zfs-disk-faults',
  severity: 'warning',
  en: { ...en, says: 'ZFS pool {pool} on {node} is online, but has errors or uses a spare: {disks}.' },
  es: { ...es, says: 'El pool ZFS {pool} en {node} está en línea, pero tiene errores o usa un repuesto: {disks}.' },
})
const statusMessage = defineFindingKind({
  id: 'zfs-status',
  severity: 'warning',
  en: { ...en, says: 'ZFS pool {pool} on {node} reports: "{status}".' },
  es: { ...es, says: 'El pool ZFS {pool} en {node} informa: «{status}».' },
})

/** Matches status messages about a pool's features, format or block size. We report any other message as a problem. */
const harmlessStatus = /features are (?:not )?enabled|on-disk format|compatibility list|non-native block size/i
const maxNamedDisks = 3

export const zfs: Check = {
  id: 'zfs',
  title: { en: 'ZFS', es: 'ZFS' },
  kinds: [unhealthy, dataErrors, diskFaults, statusMessage],
  async checkNode({ proxmox }, node) {
    const pools = await proxmox.zfsPools(node).catch((error) => {
      // A node without the ZFS tools has no pools.
      if (isMissingProgram(error)) return []
      throw error
    })

    const checkPool = async (pool: string, health: string): Promise<Result[]> => {
      const subject = `${node}/${pool}`
      if (health === 'UNKNOWN') return [unknown('no-answer', subject)]
      if (health !== 'ONLINE') return [finding(unhealthy, subject, { node, pool, health: quote(health) })]
      try {
        return judgeDetails(node, pool, await proxmox.zfsDetails(node, pool))
      } catch (error) {
        return [unknownAfter(error, subject)]
      }
    }
    const results = await Promise.all(pools.map(({ name, health }) => checkPool(name, health)))
    return results.flat()
  },
}

/**
 * Returns the worst problem of an `ONLINE` pool, if it has one. A pool keeps that state even if it has damaged data,
 * errors that it has repaired, or a failed cache disk or spare.
 */
function judgeDetails(node: string, pool: string, { status, errors, rows }: ZfsDetails): Finding[] {
  const subject = `${node}/${pool}`
  const hasDamagedData = /^\d+ data errors?|permanent errors/i.test(errors) || /data corruption/i.test(status)
  if (hasDamagedData) return [finding(dataErrors, subject, { node, pool })]

  const faults = rows.flatMap(describeFaults)
  if (faults.length > 0) {
    const values = { node, pool, disks: faults.slice(0, maxNamedDisks).join(', ') }
    if (faults.length > maxNamedDisks) Object.assign(values, { omittedDiskCount: faults.length - maxNamedDisks })
    return [finding(diskFaults, subject, values)]
  }

  if (status === '' || harmlessStatus.test(status)) return []
  // Cut the message at the first period that ends a sentence.
  const firstSentence = status.replace(/\.(?:\s.*)?$/s, '')
  return [finding(statusMessage, subject, { node, pool, status: quote(firstSentence) })]
}

/**
 * Describes the faults in a row of `zpool status`, such as `sdc (CKSUM)`. Returns an empty list for a healthy row. We
 * leave out the error counts, because Proxmox parses `1.2K` as 1.2.
 */
function describeFaults({ name, state = 'ONLINE', read, write, cksum }: ZfsRow): string[] {
  const faults: string[] = []
  // `AVAIL` is the normal state of a spare that isn't in use.
  if (state !== 'ONLINE' && state !== 'AVAIL') faults.push(quote(state))
  if (read > 0) faults.push('READ')
  if (write > 0) faults.push('WRITE')
  if (cksum > 0) faults.push('CKSUM')
  if (faults.length === 0) return []

  const disk = name.slice(name.lastIndexOf('/') + 1)
  return [`${quote(disk)} (${faults.join(', ')})`]
}
