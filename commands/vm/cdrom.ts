/**
 * The `vm cdrom` command, which inserts an ISO image into a VM's CD-ROM drive, or ejects the disc.
 * workers/guests/vm-cdrom.ts makes the change, unless the drive's contents have changed since we showed them to the
 * user.
 *
 * In Proxmox, a drive is a key in the VM's configuration, such as `ide2: local:iso/debian.iso,media=cdrom`. A running
 * VM sees a new disc immediately, but only gets a new drive at its next start. A VM can't start on a node that doesn't
 * have its disc's storage, so we warn about such nodes, and ask first if HA manages the VM.
 */

import { z } from 'zod'
import { bootOrderWith, findFreeCdromSlot, isMissingFromBootOrder, noDisc } from '../../src/cluster/guests/cdrom.ts'
import type { CdromDrive } from '../../src/cluster/guests/config/drives.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import {
  type GuestFacts,
  getConfirmedState,
  getEssentialState,
  guestTitle,
  readGuest,
  refuseLocked,
} from '../../src/cluster/guests/guest.ts'
import type { WithStrings } from '../../src/cluster/guests/guest-command.ts'
import { findStartBlockers, isLocalStorage } from '../../src/cluster/guests/start-blockers.ts'
import { readStartFacts } from '../../src/cluster/guests/start-facts.ts'
import { findIso, isDriversIso, isIsoNamed, isosOn } from '../../src/cluster/storage/iso.ts'
import { answer, defineCommand, planJob, transientWarning, type Warning } from '../../src/core/command.ts'
import { createErrorFactory } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { shellOptions } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import type { GuestConfig } from '../../src/proxmox/port.ts'
import vmCdrom from '../../workers/guests/vm-cdrom.ts'
import { examples, phrases, text } from './cdrom.text.ts'

const driveError = createErrorFactory(text.en.errors)

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // A user whose role is limited to resource pools can only use this on a guest in one of those pools.
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [vmCdrom],
  args: z.object({ guest: arg.guest(), disc: arg.iso(), drive: arg.text().optional() }),
  positionals: ['guest', 'disc'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, signal, userError } = context
    const { labels, guestStates } = strings
    const facts = await readGuest(proxmox, args.guest, cluster, signal)
    const { guest, config, state } = facts
    const { name, vmid, node } = guest
    if (guest.kind === 'lxc') throw userError('is-container', { name, vmid })

    const isEject = args.disc.toLowerCase() === 'eject'
    const iso = isEject ? undefined : findIso(await isosOn(proxmox, facts.storages, node, signal), args.disc, node)
    const newDisc = iso?.volid ?? noDisc
    const values = { disc: newDisc, guest: guestTitle(guest) }

    const choice = chooseDrive(config, { name, vmid, disc: isEject ? 'eject' : args.disc }, args.drive)
    const existingDrive = typeof choice === 'object' ? choice : undefined
    // Even if the disc is already inserted, there is still work to do if its drive is missing from the boot order.
    const hasDiscAlready =
      existingDrive?.disc === newDisc && !isMissingFromBootOrder(config, existingDrive.key, newDisc)
    if (choice === 'nothing-to-eject' || hasDiscAlready) {
      return answer({ title: translate(isEject ? 'emptyAlready' : 'thereAlready', values), state: 'ok' })
    }

    refuseLocked(facts)
    const drive = existingDrive?.key ?? args.drive?.trim().toLowerCase() ?? findFreeCdromSlot(config)
    if (drive === undefined) throw userError('no-place', { name, vmid })
    const addsToBootOrder = isMissingFromBootOrder(config, drive, newDisc)
    const boot = addsToBootOrder ? bootOrderWith(config, drive) : undefined

    const isRunning = state.status !== 'stopped'
    const warnings: Warning[] = []
    if (isRunning && isEject) warnings.push(transientWarning(translate('inUse')))
    if (isRunning && !existingDrive) warnings.push(transientWarning(translate('afterStart')))
    const isoWarnings = iso ? await warnOfUnreachableIso(context, facts, iso) : []
    warnings.push(...isoWarnings)
    const preventsFailover = state.haManaged && isoWarnings.length > 0

    const describeDisc = (disc: string) => (disc === noDisc ? translate('empty') : disc)
    const before = existingDrive ? describeDisc(existingDrive.disc) : translate('noDrive')
    const clickToInsert = translate(existingDrive ? 'clickInsert' : 'clickAdd', { drive, disc: newDisc })
    const clicks = [
      translate('clickSelect', { vmid, name, node }),
      isEject ? translate('clickEject', { drive }) : clickToInsert,
    ]
    if (boot) clicks.push(translate('clickBoot', { drive }))

    const job = vmCdrom.job({ vmid, name, drive, to: newDisc, was: existingDrive?.disc, addsToBootOrder })
    return planJob(job, {
      title: translate(isEject ? 'ejectTitle' : 'insertTitle', values),
      running: translate(isEject ? 'ejecting' : 'inserting', values),
      node,
      fields: [
        { name: labels.node, value: node },
        { name: labels.status, value: describeStatus(state.status, { guestStates }) },
        { name: translate('drive', { drive }), value: `${before} → ${describeDisc(newDisc)}` },
        ...optionalField(translate('bootOrder'), boot && parseConfig({ boot }).bootOrder.join(', ')),
      ],
      warnings,
      risk: preventsFailover ? 'endangers' : undefined,
      explain: {
        shell: [`qm set ${vmid} ${shellOptions({ [drive]: `${newDisc},media=cdrom`, boot })}   # ${node}`],
        clicks,
      },
      state: getConfirmedState(facts),
      essentialState: getEssentialState(facts, job),
    })
  },
})

/** Returns warnings about the nodes on which the VM couldn't start with this image inserted. */
async function warnOfUnreachableIso(
  { proxmox, translate, signal }: WithStrings<'onlyHere' | 'notAll', 'node' | 'nodes' | 'storage' | 'vmid'>,
  { guest, nodes }: GuestFacts,
  { volid, storage }: { volid: string; storage: string },
): Promise<string[]> {
  const startFacts = await readStartFacts(proxmox, [], signal)
  const nodeNames = nodes.map(({ name }) => name)
  // Check a made-up configuration that contains only this disc.
  const blockers = findStartBlockers(guest, { ide2: `${volid},media=cdrom` }, startFacts, nodeNames)

  const wording = isLocalStorage(storage, startFacts) ? 'onlyHere' : 'notAll'
  return blockers.map(({ values }) =>
    translate(wording, { node: guest.node, nodes: values.nodes, storage, vmid: guest.vmid }),
  )
}

/** The VM, and the image name that the user typed (or `eject`). Errors use these values in their suggested commands. */
type DiscRequest = { name: string; vmid: number; disc: string }
type DriveChoice = CdromDrive | 'new-drive' | 'nothing-to-eject'

/**
 * Chooses the drive to change. In order of preference:
 *
 * 1. The drive that the user specified.
 * 2. A new drive, if the VM has none.
 * 3. The drive that already holds this image.
 * 4. The only drive with a disc (to eject), or the only empty drive (to insert).
 * 5. The VM's only drive.
 * 6. The usual drive for this kind of image, if it is empty.
 * @throws UserError `no-drive`, `unknown-drive` or `which-drive` if there is no suitable drive, or several
 */
function chooseDrive(config: GuestConfig, request: DiscRequest, typedDrive: string | undefined): DriveChoice {
  const { name, vmid, disc } = request
  const isEject = disc === 'eject'
  const drives = parseConfig(config).cdroms
  if (drives.length === 0 && isEject) throw driveError('no-drive', { name, vmid })
  if (typedDrive !== undefined) return findTypedDrive(config, request, typedDrive)
  if (drives.length === 0) return 'new-drive'

  const driveWithDisc = drives.find((drive) => isIsoNamed({ volid: drive.disc }, disc))
  if (driveWithDisc) return driveWithDisc

  const candidates = drives.filter((drive) => (isEject ? drive.disc !== noDisc : drive.disc === noDisc))
  if (candidates.length === 1) return candidates[0]!
  if (isEject && candidates.length === 0) return 'nothing-to-eject'
  if (drives.length === 1) return drives[0]!

  // A new Windows VM uses ide0 for the drivers and ide2 for the installer.
  const usualKey = isDriversIso(`/${disc}`) ? 'ide0' : 'ide2'
  const usualDrive = candidates.find(({ key }) => key === usualKey)
  if (usualDrive && !isEject) return usualDrive

  const offered = candidates.length > 0 ? candidates : drives
  throw driveError('which-drive', { ...request, first: offered[0]!.key, drives: listDrives(offered) })
}

function findTypedDrive(config: GuestConfig, request: DiscRequest, typedDrive: string): DriveChoice {
  const drives = parseConfig(config).cdroms
  const key = typedDrive.trim().toLowerCase()
  const existing = drives.find((drive) => drive.key === key)
  if (existing) return existing

  const isFreeSlot = /^(?:ide[0-3]|sata[0-5])$/.test(key) && config[key] === undefined
  if (isFreeSlot && request.disc !== 'eject') return 'new-drive'

  const first = drives[0]?.key ?? findFreeCdromSlot(config) ?? ''
  throw driveError('unknown-drive', { ...request, first, given: typedDrive, drives: listDrives(drives) || '-' })
}

const listDrives = (drives: readonly CdromDrive[]): string =>
  drives.map(({ key, disc }) => `${key} (${disc === noDisc ? '-' : disc})`).join(', ')
