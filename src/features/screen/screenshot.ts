/**
 * Takes a picture of a VM's screen, or says why there is none.
 *
 * Proxmox opens a console for every VM, also one without a display, and then closes it without a reason or shows an
 * empty terminal. So callers check the display with `requireDisplay` first.
 */
import { consolePrivilege, describeConsoleGrant } from '../../cluster/access/console.ts'
import { parseOptions } from '../../cluster/guests/config/grammar.ts'
import { UserError } from '../../core/errors.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import { ScreenError } from '../../proxmox/errors/screen-error.ts'
import type { GuestRef, Proxmox, ProxmoxWriter, Screen } from '../../proxmox/port.ts'
import { encodePng } from '../png/encode-png.ts'
import { screenError } from './errors.ts'

export interface Screenshot {
  png: Buffer
  /** Of the screen. The picture is smaller if it would not fit into a chat. */
  width: number
  height: number
  /** It has a single colour, as a screen that has gone to sleep. */
  isBlank: boolean
}

/** A wallpaper compresses badly, and Quorum uploads at most 5 MiB to Slack. */
const maxPngBytes = 4 * 1024 ** 2
const bytesPerPixel = 3

/** @throws UserError with a code of `screenErrors`, and the other errors of the client */
export async function takeScreenshot(
  proxmox: ProxmoxWriter,
  guest: GuestRef,
  signal?: AbortSignal,
): Promise<Screenshot> {
  const screen = await proxmox.guestScreen(guest, signal && { signal }).catch((error) => {
    throw explainConsoleError(error, proxmox, guest) ?? error
  })

  const { width, height, pixels } = screen
  const isBlank = pixels.subarray(bytesPerPixel).equals(pixels.subarray(0, -bytesPerPixel))
  return { png: await encodeForChat(screen), width, height, isBlank }
}

/** @throws UserError `screen-container`, `screen-serial`, `screen-none` */
export async function requireDisplay(proxmox: Proxmox, guest: GuestRef, signal?: AbortSignal): Promise<void> {
  const { vmid, node } = guest
  if (guest.kind === 'lxc') throw screenError('screen-container', { vmid })

  // The configuration shows a new display at once, but the VM gets it only with its next start.
  const options = signal && { signal }
  const [config, changes] = await Promise.all([
    proxmox.guestConfig(guest, options),
    proxmox.pendingChanges(guest, options),
  ])
  const pendingChange = changes.find(({ key }) => key === 'vga')
  const { type = 'std' } = parseOptions(pendingChange ? pendingChange.now : config.vga, 'type')

  if (type === 'none') throw screenError('screen-none', { vmid, node })
  if (type.startsWith('serial')) throw screenError('screen-serial', { vmid, node })
}

/** Explains what only a console can fail with. Other errors are left to the caller. */
export function explainConsoleError(error: unknown, { identity }: Proxmox, { vmid }: GuestRef): UserError | undefined {
  if (error instanceof ScreenError) return explainScreenError(error, vmid)

  const lacksPrivilege = error instanceof PveError && error.status === 403 && error.text.includes(consolePrivilege)
  if (!lacksPrivilege) return undefined

  const lines = describeConsoleGrant(identity).split('\n')
  return screenError('screen-privilege', { vmid, grant: `\`${lines.join(' && ')}\`` })
}

function explainScreenError({ reason, hasNoSocket, width = 0, height = 0 }: ScreenError, vmid: number): UserError {
  switch (reason) {
    case 'closed':
      if (hasNoSocket) return new UserError('no-websocket', { vmid }).withCode('screen-closed')
      return screenError('screen-closed', { vmid })
    case 'timeout':
      return screenError('screen-stalled', { vmid })
    case 'too-large':
      return screenError('screen-too-large', { vmid, width, height })
    case 'password-refused':
      return screenError('screen-taken-over', { vmid })
    case 'protocol':
      return screenError('screen-unreadable', { vmid })
  }
}

async function encodeForChat(screen: Screen): Promise<Buffer> {
  const png = await encodePng(screen)
  return png.length <= maxPngBytes ? png : encodeForChat(halve(screen))
}

/** Each pixel of the result is the mean of four, which keeps thin letters readable. */
function halve({ width, height, pixels }: Screen): Screen {
  const half = { width: Math.floor(width / 2), height: Math.floor(height / 2) }
  const halved = Buffer.alloc(half.width * half.height * bytesPerPixel)
  const rowBytes = width * bytesPerPixel

  let target = 0
  for (let y = 0; y < half.height; y++) {
    for (let x = 0; x < half.width; x++) {
      const corner = 2 * (y * rowBytes + x * bytesPerPixel)
      for (let top = corner; top < corner + bytesPerPixel; top++) {
        const bottom = top + rowBytes
        const sum = pixels[top]! + pixels[top + bytesPerPixel]! + pixels[bottom]! + pixels[bottom + bytesPerPixel]!
        halved[target++] = sum / 4
      }
    }
  }
  return { ...half, pixels: halved }
}
