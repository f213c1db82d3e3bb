/**
 * The worker's side of `vm screen` and `vm key`: it presses the requested key, if any, and takes a screenshot. We call
 * this a visit to the VM's console.
 *
 * The bot's API token isn't allowed to use consoles, so the bot sends a request to a worker and waits for the result.
 * We don't use a job for this, because a job's chat message is public and its steps are stored.
 *
 * After a crash, the same request can arrive again. We then take a new screenshot, but don't press the key a second
 * time. Proxmox keeps no record of key presses, so we claim the request's ID before sending the key.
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
  /** The key of the command's chat message. It stays the same if the command is handled again. */
  id: string
  cluster: string
  guest: GuestRef
  caller: Identity
  key?: Key | undefined
}

/** A `UserError`, serialized so that it can be sent through Redis. */
export interface ConsoleFailure {
  code: string
  values: Values
  raw?: string | undefined
}

export interface ConsoleResult {
  /** `perhaps-sent` means that Proxmox's response was lost, or that an earlier attempt had claimed the key. */
  key: 'not-sent' | 'sent' | 'perhaps-sent'
  picture: (Omit<Screenshot, 'png'> & { id: string }) | { failure: ConsoleFailure }
}

/** The `screens` service that commands use. */
export interface Screens {
  /** Asks a worker to visit the console. Returns `undefined` if none responds in time. */
  visit(request: ConsoleRequest): Promise<ConsoleResult | undefined>
  pictures: Pick<PrivatePictures, 'save' | 'find'>
}

export interface ConsolePorts {
  proxmox: ProxmoxWriter
  pictures: Screens['pictures']
  /** Returns `true` only for the first call with this ID, across all workers. */
  claimKey(id: string): Promise<boolean>
  /** Runs `work` while holding the VM's console lock. Opening a console replaces the VM's single VNC password. */
  takeTurn<T>(subject: string, signal: AbortSignal, work: () => Promise<T>): Promise<T>
}

/** With the checks that precede a visit, this gets the user a reply within 15 s. It is extended on a slow cluster. */
export const visitTimeoutMs = 10_000
/** How long we give the guest to redraw its screen after a key press. */
const redrawMs = 500

/** Identifies a VM across clusters, for its console lock and its stored screenshots. */
export const subjectOf = (cluster: string, { vmid }: Pick<GuestRef, 'vmid'>): string => `${cluster}/${vmid}`

/**
 * Presses the key and stores a screenshot. Expected errors are returned as `picture.failure` rather than thrown, so
 * that the caller still learns whether the key was sent.
 */
export async function visitConsole(request: ConsoleRequest, ports: ConsolePorts): Promise<ConsoleResult> {
  const { proxmox, pictures } = ports
  const { cluster, guest, caller } = request
  // `pace.stretch` extends the deadline if this node has recently been slow to respond.
  const deadline = startDeadline(visitTimeoutMs, undefined, proxmox.pace.stretch('attempt', guest.node))
  const { signal } = deadline
  const subject = subjectOf(cluster, guest)

  let key: ConsoleResult['key'] = 'not-sent'
  try {
    key = await pressKey(request, ports)
    if (key === 'sent') await pause(redrawMs, signal)

    const { png, ...screenDetails } = await ports.takeTurn(subject, signal, () =>
      takeScreenshot(proxmox, guest, signal),
    )
    const id = await pictures.save({ url: toDataUrl(png), owner: caller, subject, takenAtMs: Date.now() })
    return { key, picture: { ...screenDetails, id } }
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

/** Converts an error into one that we can show to the user. Rethrows bugs and Redis failures. */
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
