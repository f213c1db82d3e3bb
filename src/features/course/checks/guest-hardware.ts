/**
 * Checks a lesson's goals about a guest's lock, CPU cores, memory, drives, network and snapshots on the student's
 * simulated cluster. Sizes are minimums, so 4 cores satisfy `cores: 2`.
 *
 * Each unmet goal yields a finding (created by `missing`) with a sentence for the student and the command that the last
 * hint reveals. Where a goal has the value `any`, the choice is left to the student.
 *
 * Some changes to a running guest only take effect at its next start, but Proxmox shows them in the configuration
 * immediately. So if the configuration passes, we check it again without the pending changes, and tell the student if
 * the guest still needs a reboot.
 */
import { type ParsedConfig, parseConfig } from '../../../cluster/guests/config/parse.ts'
import { formatSize, parseSize } from '../../../core/values/args.ts'
import type { Guest, GuestConfig } from '../../../proxmox/port.ts'
import type { LessonFacts } from '../lesson.ts'
import { type GoalFinding, missing } from './finding.ts'
import { anyValue, type CheckOf } from './schema.ts'
import { listStoragesMeantBy } from './storage.ts'

type GuestCheck = CheckOf<'guest'>

export async function checkHardware(check: GuestCheck, guest: Guest, facts: LessonFacts): Promise<GoalFinding[]> {
  const { proxmox, signal } = facts
  const [config, pending] = await Promise.all([
    proxmox.guestConfig(guest, { signal }),
    proxmox.pendingChanges(guest, { signal }),
  ])

  const findings = [
    ...checkLock(check, guest, config),
    ...checkConfig(check, guest, parseConfig(config), facts),
    ...(await checkSnapshot(check, guest, facts)),
  ]
  if (findings.length > 0) return findings

  // Rebuild the configuration that the guest is actually running with, by reverting the pending changes.
  const inEffect: Record<string, string | undefined> = { ...config }
  // `now` is the value that is in effect, or `undefined` if the key only exists as a pending change.
  for (const { key, now } of pending) inEffect[key] = now
  const definedEntries = Object.entries(inEffect).filter(([, value]) => value !== undefined)

  const isInEffect =
    checkConfig(check, guest, parseConfig(Object.fromEntries(definedEntries) as GuestConfig), facts).length === 0
  return isInEffect ? [] : [missing('pending', { name: guest.name }, `vm reboot ${guest.name}`)]
}

function checkLock({ unlocked }: GuestCheck, { name }: Guest, { lock }: GuestConfig): GoalFinding[] {
  return unlocked && lock ? [missing('locked', { name }, `vm unlock ${name}`)] : []
}

function checkConfig(check: GuestCheck, { name }: Guest, config: ParsedConfig, facts: LessonFacts): GoalFinding[] {
  return [
    ...checkSize(check, name, config),
    ...checkDisks(check, name, config, facts),
    ...checkIso(check, name, config),
    ...checkBridge(check, name, config),
    ...checkLink(check, name, config),
  ]
}

function checkSize({ cores, memory }: GuestCheck, name: string, config: ParsedConfig): GoalFinding[] {
  const findings: GoalFinding[] = []

  const coreCount = config.cores === 'all' ? Number.POSITIVE_INFINITY : config.cores * config.sockets
  if (cores !== undefined && coreCount < cores) {
    findings.push(missing('fewCores', { name, has: coreCount, needs: cores }, `vm set ${name} cores:${cores}`))
  }

  const memoryBytes = config.memoryMiB * 1024 ** 2
  const neededBytes = memory === undefined ? 0 : parseSize(memory, 'M')!
  if (memoryBytes < neededBytes) {
    const sizes = { has: formatSize(memoryBytes), needs: formatSize(neededBytes) }
    findings.push(missing('littleMemory', { name, ...sizes }, `vm set ${name} memory:${memory}`))
  }
  return findings
}

/** Checks that all disks are on the required storage, and that the system disk is large enough. */
function checkDisks(
  check: GuestCheck,
  name: string,
  { disks, systemDisk }: ParsedConfig,
  facts: LessonFacts,
): GoalFinding[] {
  if (check.storage === undefined && check.disk === undefined) return []
  if (!systemDisk) return [missing('noDisk', { name }, 'learn reset')]

  const findings: GoalFinding[] = []
  if (check.storage !== undefined) {
    // `check.storage` is either a storage name, or `shared` or `ceph` for any storage of that kind.
    const allowed = listStoragesMeantBy(check.storage, facts)
    for (const { key, storage } of disks.filter((disk) => !allowed.includes(disk.storage))) {
      const commands = allowed.slice(0, 1).map((target) => `vm disk move ${name} ${key} ${target}`)
      findings.push(missing('misplacedDisk', { name, disk: key, storage }, ...commands))
    }
  }

  const diskBytes = systemDisk.bytes ?? 0
  const neededBytes = check.disk === undefined ? 0 : parseSize(check.disk, 'G')!
  if (diskBytes < neededBytes) {
    const sizes = { has: formatSize(diskBytes), needs: formatSize(neededBytes) }
    findings.push(missing('smallDisk', { name, ...sizes }, `vm disk resize ${name} ${systemDisk.key} ${check.disk}`))
  }
  return findings
}

/** Checks the CD drives. `iso` can be `none`, `any`, a volume ID or a file name. */
function checkIso({ iso }: GuestCheck, name: string, { cdroms }: ParsedConfig): GoalFinding[] {
  if (iso === undefined) return []

  const inserted = cdroms.filter(({ storage }) => storage !== undefined).map(({ disc }) => disc)
  if (iso === 'none') return inserted.length === 0 ? [] : [missing('hasIso', { name }, `vm cdrom ${name} eject`)]
  if (iso === anyValue) return inserted.length > 0 ? [] : [missing('noIso', { name }, `vm cdrom ${name} debian-12.iso`)]

  const hasIso = inserted.some((volid) => volid === iso || volid.endsWith(`/${iso}`))
  return hasIso ? [] : [missing('otherIso', { name, iso }, `vm cdrom ${name} ${iso}`)]
}

function checkBridge({ bridge }: GuestCheck, name: string, { nics }: ParsedConfig): GoalFinding[] {
  if (bridge === undefined || nics.some((nic) => nic.bridge === bridge)) return []

  const command = nics[0] ? `vm nic set ${name} ${nics[0].key} bridge:${bridge}` : `vm nic add ${name} ${bridge}`
  return [missing('otherBridge', { name, bridge }, command)]
}

function checkLink({ connected }: GuestCheck, name: string, { nics }: ParsedConfig): GoalFinding[] {
  if (!connected || nics.some(({ isConnected }) => isConnected)) return []

  const command = nics[0] ? `vm nic set ${name} ${nics[0].key} connected:true` : `vm nic add ${name} vmbr0`
  return [missing('unplugged', { name }, command)]
}

async function checkSnapshot(
  { snapshot }: GuestCheck,
  guest: Guest,
  { proxmox, signal }: LessonFacts,
): Promise<GoalFinding[]> {
  if (snapshot === undefined) return []

  const { name } = guest
  const snapshots = await proxmox.snapshots(guest, { signal })
  if (snapshot === anyValue)
    return snapshots.length > 0 ? [] : [missing('noSnapshot', { name }, `vm snapshot ${name} before`)]

  const exists = snapshots.some((existing) => existing.name === snapshot)
  return exists ? [] : [missing('noNamedSnapshot', { name, snapshot }, `vm snapshot ${name} ${snapshot}`)]
}
