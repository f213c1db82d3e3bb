/**
 * Checks a lesson's goal about one guest on the student's simulated cluster, such as
 * `{ guest: web1, state: running, node: pve2 }`. The guest's name can be `any` to leave it to the student.
 *
 * Students reach a goal in many ways: they rename guests, restore them under another VMID, or create several while
 * trying. So we look for the guest by name first and then by its original VMID. If there are several candidates, we use
 * the one that is closest to the goal.
 *
 * Each unmet goal yields a finding (created by `missing`) with a sentence for the student and the commands that the
 * last hint reveals. An empty list means that the goal is met.
 */
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { LessonFacts, LessonTask } from '../lesson.ts'
import { type GoalFinding, missing } from './finding.ts'
import { checkHa } from './guest-ha.ts'
import { checkHardware } from './guest-hardware.ts'
import { checkHistory } from './guest-history.ts'
import { anyValue, type CheckOf } from './schema.ts'

type GuestCheck = CheckOf<'guest'>

export async function checkGuest(
  check: GuestCheck,
  facts: LessonFacts,
  { vmidByName }: LessonTask,
): Promise<GoalFinding[]> {
  const startingVmid = vmidByName.get(check.guest)
  const candidates = await findCandidates(check, facts, startingVmid)

  if (check.state === 'deleted') {
    return candidates.map(({ name }) => missing('stillExists', { name }, `vm stop ${name}`, `vm delete ${name}`))
  }
  // If the guest was part of the lesson's starting state and is gone, only a reset can bring it back.
  if (candidates.length === 0 && startingVmid !== undefined) {
    return [missing('deleted', { name: check.guest }, 'learn reset')]
  }
  if (candidates.length === 0) return [describeAbsent(check, facts)]

  // If the student has made several attempts, report on the guest with the fewest problems.
  const findingsPerGuest = await requestEach(candidates, (guest) => checkCandidate(check, guest, facts))
  return findingsPerGuest.toSorted((a, b) => a.length - b.length)[0]!
}

/**
 * Finds the guests that the check may refer to. We match by name, because a guest may have been restored under another
 * VMID. Failing that, we match by the VMID it had at the start, in case it was renamed.
 */
async function findCandidates(
  check: GuestCheck,
  facts: LessonFacts,
  startingVmid: number | undefined,
): Promise<Guest[]> {
  const guests = await listGuestsOfKind(check, facts)
  if (check.guest === anyValue) return guests

  const named = guests.filter(({ name }) => name.toLowerCase() === check.guest.toLowerCase())
  if (named.length > 0) return named

  // Proxmox forgets a guest's name once its node has been down for five minutes, so use the name from the lesson.
  const sameVmid = guests.filter(({ vmid }) => vmid === startingVmid)
  return sameVmid.map((guest) => (guest.status === 'unknown' ? { ...guest, name: check.guest } : guest))
}

async function listGuestsOfKind({ is }: GuestCheck, facts: LessonFacts): Promise<Guest[]> {
  if (is === 'clone') return readClones(facts)

  const guests = facts.guests.filter(({ template }) => !template)
  if (is === undefined) return guests
  return guests.filter(({ kind }) => kind === (is === 'vm' ? 'qemu' : 'lxc'))
}

/**
 * Returns the VMs that were cloned from a template. A full clone doesn't record its source, but it inherits the
 * creation time in the template's configuration, so we compare those.
 */
async function readClones({ guests, onlineNodes, proxmox, signal }: LessonFacts): Promise<Guest[]> {
  const vms = guests.filter(({ kind, node }) => kind === 'qemu' && onlineNodes.includes(node))
  const vmsWithTimes = await requestEach(vms, async (vm) => {
    const { createdAtSeconds } = parseConfig(await proxmox.guestConfig(vm, { signal }))
    return { vm, createdAtSeconds }
  })

  const templateTimes = vmsWithTimes
    .filter(({ vm }) => vm.template)
    .flatMap(({ createdAtSeconds }) => createdAtSeconds ?? [])
  return vmsWithTimes
    .filter(({ vm, createdAtSeconds }) => !vm.template && templateTimes.some((time) => time === createdAtSeconds))
    .map(({ vm }) => vm)
}

/** Reports that the guest doesn't exist yet, with commands that create it. Makes up a name if any will do. */
function describeAbsent(check: GuestCheck, { guests }: LessonFacts): GoalFinding {
  const isNamed = check.guest !== anyValue

  if (check.is === 'clone') {
    const template = guests.find((guest) => guest.template)
    if (!template) return missing('noTemplate', {}, 'learn reset')

    const name = isNamed ? check.guest : 'web2'
    return missing(
      isNamed ? 'noNamedClone' : 'noClone',
      { name },
      `vm clone ${template.name} ${name}`,
      `vm start ${name}`,
    )
  }

  if (check.is === 'container') {
    const name = isNamed ? check.guest : 'proxy1'
    return missing(
      isNamed ? 'noNamedContainer' : 'noContainer',
      { name },
      `ct create ${name}${formatCreateOptions(check)}`,
    )
  }

  const name = isNamed ? check.guest : 'shop'
  const iso = check.iso === undefined || [anyValue, 'none'].includes(check.iso) ? 'debian-12.iso' : check.iso
  const create = `vm create ${name} iso:${iso}${formatCreateOptions(check)}`
  return missing(isNamed ? 'noNamedVm' : 'noVm', { name }, create, `vm start ${name}`)
}

/** Formats the goal's settings as options for a create command, such as ` node:pve2 cores:2`. */
function formatCreateOptions({ node, cores, memory, disk }: GuestCheck): string {
  const options = Object.entries({ node: node?.[0], cores, memory, disk }).filter(([, value]) => value !== undefined)
  return options.map(([name, value]) => ` ${name}:${value}`).join('')
}

/** Checks one guest against the goal. The findings are ordered so that their commands can be run in sequence. */
async function checkCandidate(check: GuestCheck, guest: Guest, facts: LessonFacts): Promise<GoalFinding[]> {
  const { name, node } = guest
  if (!facts.onlineNodes.includes(node)) {
    // HA will restart the guest on another node by itself, so there is no command to suggest.
    const waitsForHa = guest.haState !== undefined && guest.haState !== 'stopped'
    if (waitsForHa) return [missing('waitsForHa', { name, vmid: guest.vmid })]
    return [missing('onOfflineNode', { name, node }, `learn restore ${node}`)]
  }

  const findings = [...(await checkHardware(check, guest, facts)), ...(await checkHa(check, guest, facts))]
  if (check.node && !check.node.includes(node)) {
    findings.push(missing('misplaced', { name, node }, `vm migrate ${name} ${check.node[0]}`))
  }
  return [...findings, ...(await checkState(check, guest, facts)), ...checkHistory(check, guest, facts)]
}

async function checkState(
  { state }: GuestCheck,
  guest: Guest,
  { proxmox, signal }: LessonFacts,
): Promise<GoalFinding[]> {
  if (state === undefined) return []

  // Query the guest itself, because the node's guest list reports a paused or frozen VM as running.
  const { status } = await proxmox.guestState(guest, { signal })
  const { name, vmid, haState } = guest
  if (state === status) return []
  if (state === 'stopped') return [missing('notStopped', { name }, `vm shutdown ${name}`)]

  const isHalted = status === 'paused' || status === 'io-error'
  if (isHalted) return [missing('paused', { name }, `vm resume ${name}`)]
  if (haState && haState !== 'stopped') return [missing('waitsForHa', { name, vmid })]
  return [missing('stopped', { name }, `vm start ${name}`)]
}
