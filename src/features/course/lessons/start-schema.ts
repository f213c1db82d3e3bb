/**
 * The zod schema of a lesson file's `start` key, which describes the initial state of the student's simulated cluster.
 *
 * It consists of a base cluster, a blueprint (a description of the storages, guests and HA settings to add), and a list
 * of faults to cause in order. For example, the faults `{ power-cut: pve2 }` and `{ wait: 4m }` give the student a
 * cluster in which pve2 is down and HA has had time to react.
 */
import type { z } from 'zod'
import { map } from '../../../config/kinds.ts'
import { blueprintSchema, findCrossFaults, parseSeconds, scalar } from '../../blueprints/schema.ts'
import { byFirstKey, listOf, nodeName, refuse, wordOf } from './values.ts'

const maxWaitSeconds = 1800
const maxGuests = 20

const guestName = scalar('guestName')

/** One entry of `faults`. Its `kind` is set to whichever of these keys it has. */
const fault = byFirstKey({
  'power-cut': map({ 'power-cut': nodeName }),
  'network-cut': map({ 'network-cut': nodeName }),
  'pulled-disk': map({ 'pulled-disk': nodeName }),
  'usb-boot': map({ 'usb-boot': nodeName }),
  'full-storage': map({ 'full-storage': scalar('storage'), node: nodeName.default('pve1') }),
  'disabled-storage': map({ 'disabled-storage': scalar('storage') }),
  stopped: map({ stopped: guestName }),
  crashed: map({ crashed: guestName }),
  frozen: map({ frozen: guestName }),
  locked: map({ locked: guestName }),
  unplugged: map({ unplugged: guestName }),
  'strict-rule': map({ 'strict-rule': scalar('word') }),
  wait: map({ wait: scalar('duration') }),
})

export type StartingFault = z.output<typeof fault>

const fields = map({
  // The base cluster. `ready` is three clustered nodes with shared storages, and `ceph` adds Ceph to that.
  cluster: wordOf(['ready', 'no-shared-storage', 'separate-hosts', 'ceph']).default('ready'),
  blueprint: blueprintSchema.prefault({}),
  faults: listOf(fault, 20).default([]),
})

export type Start = z.output<typeof fields>

/**
 * Adds the checks that involve several fields. We use a transform rather than a refinement, because a transform only
 * runs if all fields are valid, apart from unknown keys.
 */
export const startSchema: z.ZodType<Start> = fields.transform((start, context) => {
  const { blueprint, faults } = start
  // Report the blueprint's own inconsistencies, such as two guests with the same VMID.
  for (const { path, ...params } of findCrossFaults(blueprint)) {
    context.addIssue({ code: 'custom', message: params.code, path: ['blueprint', ...path], params })
  }

  // Faults refer to guests by name, so the names must be unique and each fault must use one of them.
  const names = blueprint.guests.map(({ name }) => name)
  if (names.length > maxGuests) return refuse(context, 'too-many', { limit: maxGuests }, ['blueprint', 'guests'])
  for (const [index, name] of names.entries()) {
    if (names.indexOf(name) < index) refuse(context, 'guest-exists', {}, ['blueprint', 'guests', index, 'name'])
  }

  for (const [index, entry] of faults.entries()) {
    const path = ['faults', index, entry.kind]
    const guest = findGuestName(entry)
    if (guest !== undefined && !names.includes(guest)) {
      refuse(context, 'unknown-guest', { names: names.join(', ') || '-' }, path)
    }
    if (entry.kind === 'wait' && parseSeconds(entry.wait) > maxWaitSeconds) refuse(context, 'wait-too-long', {}, path)
  }
  return start
})

/** Returns the name of the guest that a fault applies to, or `undefined` if it isn't about a guest. */
export function findGuestName(entry: StartingFault): string | undefined {
  if (entry.kind === 'stopped') return entry.stopped
  if (entry.kind === 'crashed') return entry.crashed
  if (entry.kind === 'locked') return entry.locked
  if (entry.kind === 'unplugged') return entry.unplugged
  return entry.kind === 'frozen' ? entry.frozen : undefined
}
