/**
 * What a worker does for `vm screen` and `vm key`: it presses the key, if there is one, and takes a picture.
 *
 * The bot's token may not use a console, so the bot asks a worker and waits. This is no job, because a job's card is
 * public and its steps are stored. After a crash the same request can arrive again. It then gets a new picture, but its
 * key is not pressed twice: a key leaves no trace on Proxmox, so it is claimed before it is sent.
 */

import { type Unavailable, UserError } from '../../core/errors.ts'
import { pause } from '../../core/pause.ts'
import type { Values } from '../../core/placeholders.ts'
import type { Identity } from '../../core/roles.ts'
import type { PrivatePictures } from '../../engine/messaging/private-pictures.ts'
import { OutcomeUnknown, PveError } from '../../proxmox/errors/errors.ts'
import { explain } from '../../proxmox/explain.ts'
import { startDeadline } from '../../proxmox/http/deadline.ts'
import type { GuestRef, ProxmoxWriter } from '../../proxmox/port.ts'
import { toDataUrl } from '../png/data-url.ts'
import { screenError } from './errors.ts'
import { type Key, toQemuName } from './keys.ts'
import { explainConsoleError, type Screenshot, takeScreenshot } from './screenshot.ts'

export interface ConsoleRequest {
  /** The card of the order, which is the same when the order is handled again. */
  id: string
  cluster: string
  guest: GuestRef
  caller: Identity
  key?: Key | undefined
}

/** A `UserError` as it passes through Redis. */
export interface ConsoleFailure {
  code: string
  values: Values
  raw?: string | undefined
}

export interface ConsoleResult {
  /** `perhaps-sent`: Proxmox's answer was lost, or an earlier attempt had claimed the key. */
  key: 'not-sent' | 'sent' | 'perhaps-sent'
  picture: (Omit<Screenshot, 'png'> & { id: string }) | { failure: ConsoleFailure }
}

/** The service `screens` of commands. */
export interface Screens {
  /** There is no result if no worker has answered in time. */
  visit(request: ConsoleRequest): Promise<ConsoleResult | undefined>
  pictures: Pick<PrivatePictures, 'save' | 'find'>
}

export interface ConsolePorts {
  proxmox: ProxmoxWriter
  pictures: Screens['pictures']
  /** True for the first call with this id, in whichever worker. */
  claimKey(id: string): Promise<boolean>
  /** Each console replaces the VM's one VNC password, so pictures of the same VM take turns. */
  takeTurn<T>(subject: string, signal: AbortSignal, work: () => Promise<T>): Promise<T>
}

/** With the plan before it, a person has an answer within 15 s. A slow cluster gets more time. */
export const visitTimeoutMs = 10_000
/** The time that the guest gets to draw its answer to a key. */
const redrawMs = 500

export const subjectOf = (cluster: string, { vmid }: Pick<GuestRef, 'vmid'>): string => `${cluster}/${vmid}`

export async function visitConsole(request: ConsoleRequest, ports: ConsolePorts): Promise<ConsoleResult> {
  const { proxmox, pictures } = ports
  const { cluster, guest, caller } = request
  const deadline = startDeadline(visitTimeoutMs, undefined, proxmox.pace.stretch('attempt', guest.node))
  const { signal } = deadline
  const subject = subjectOf(cluster, guest)

  let key: ConsoleResult['key'] = 'not-sent'
  try {
    key = await pressKey(request, ports)
    if (key === 'sent') await pause(redrawMs, signal)

    const { png, ...facts } = await ports.takeTurn(subject, signal, () => takeScreenshot(proxmox, guest, signal))
    const id = await pictures.save({ url: toDataUrl(png), owner: caller, subject, takenAtMs: Date.now() })
    return { key, picture: { ...facts, id } }
  } catch (error) {
    const explained = signal.aborted
      ? screenError('screen-stalled', { vmid: guest.vmid })
      : (explainConsoleError(error, proxmox, guest) ?? explainOtherError(error, proxmox))
    return { key, picture: { failure: toFailure(explained) } }
  } finally {
    deadline.end()
  }
}

async function pressKey(
  { id, guest, key }: ConsoleRequest,
  { proxmox, claimKey }: ConsolePorts,
): Promise<ConsoleResult['key']> {
  if (key === undefined) return 'not-sent'
  if (!(await claimKey(id))) return 'perhaps-sent'

  try {
    await proxmox.sendKey(guest, toQemuName(key))
    return 'sent'
  } catch (error) {
    if (error instanceof OutcomeUnknown || (error instanceof PveError && error.mayHaveTakenEffect))
      return 'perhaps-sent'
    throw error
  }
}

/** @throws the error itself if it is a bug, or a failure of Redis */
function explainOtherError(error: unknown, { cluster, identity }: ProxmoxWriter): UserError | Unavailable {
  if (error instanceof UserError) return error

  const user = [identity.user, identity.tokenid].filter(Boolean).join('!')
  const explained = explain(error, { cluster, user })
  if (!explained) throw error
  return explained
}

function toFailure(error: UserError | Unavailable): ConsoleFailure {
  if (error instanceof UserError) return { code: error.code, values: error.values, raw: error.raw }
  return { code: error.code, values: { service: error.service } }
}
