/**
 * Takes a screenshot of a VM through its console, and converts console failures into errors for the user.
 *
 * Proxmox opens a console even for a VM without a display, and then either closes it without giving a reason or shows
 * an empty terminal. Callers should therefore check the display with `requireDisplay` first.
 */

import { consolePrivilege, describeConsoleGrant } from '../../cluster/access/console.ts'
import { parseOptions } from '../../cluster/guests/config/grammar.ts'
import { UserError } from '../../core/errors.ts'
import { isMissingPrivilege } from '../../proxmox/errors/faults.ts'
import { ScreenError } from '../../proxmox/errors/screen-error.ts'
import type { GuestRef, Proxmox, ProxmoxWriter, Screen } from '../../proxmox/port.ts'
import { encodePng } from '../png/encode-png.ts'
import { screenError } from './errors.ts'

export interface Screenshot {
  png: Buffer
  /** The size of the VM's screen. The PNG is scaled down if it would be too large for the chat. */
  width: number
  height: number
  /** Whether the whole screen is one colour, as it is when the display has gone to sleep. */
  isBlank: boolean
}

/** Quorum uploads at most 5 MiB to Slack, and a desktop wallpaper can compress badly enough to exceed that. */
const maxPngBytes = 4 * 1024 ** 2
const bytesPerPixel = 3

/** @throws UserError with a code from `screenErrors`, or any other error of the Proxmox client */
export async function takeScreenshot(
  proxmox: ProxmoxWriter,
  guest: GuestRef,
  signal?: AbortSignal,
): Promise<Screenshot> {
  const screen = await proxmox.guestScreen(guest, signal && { signal }).catch((error) => {
    throw explainConsoleError(error, proxmox, guest) ?? error
  })

  const { width, height, pixels } = screen
  // All pixels are equal exactly if the buffer equals itself shifted by one pixel.
  const isBlank = pixels.subarray(bytesPerPixel).equals(pixels.subarray(0, -bytesPerPixel))
  return { png: await encodeForChat(screen), width, height, isBlank }
}

/**
 * Throws unless the guest is a VM with a graphical display.
 * @throws UserError `screen-container`, `screen-serial` or `screen-none`
 */
export async function requireDisplay(proxmox: Proxmox, guest: GuestRef, signal?: AbortSignal): Promise<void> {
  const { vmid, node } = guest
  if (guest.kind === 'lxc') throw screenError('screen-container', { vmid })

  // The configuration shows a changed display immediately, but it only applies from the VM's next start. So if a change
  // is pending, use the value that is in effect now.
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

/** Converts a console-specific error into a `UserError`. Returns `undefined` for other errors. */
export function explainConsoleError(error: unknown, { identity }: Proxmox, { vmid }: GuestRef): UserError | undefined {
  if (error instanceof ScreenError) return explainScreenError(error, vmid)

  const lacksPrivilege = isMissingPrivilege(error, consolePrivilege)
  if (!lacksPrivilege) return undefined

  const lines = describeConsoleGrant(identity).split('\n')
  return screenError('screen-privilege', { vmid, grant: `\`${lines.join(' && ')}\`` })
}

function explainScreenError({ reason, hasNoSocket, width = 0, height = 0 }: ScreenError, vmid: number): UserError {
  switch (reason) {
    case 'closed':
      // A WebSocket that never opened suggests a proxy in the way. Show that advice, under the same error code.
      if (hasNoSocket) return new UserError('no-websocket', { vmid })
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

/** Encodes the screen as a PNG, halving its dimensions until the file is small enough. */
async function encodeForChat(screen: Screen): Promise<Buffer> {
  const png = await encodePng(screen)
  return png.length <= maxPngBytes ? png : encodeForChat(halve(screen))
}

/** Halves the width and height. Each new pixel is the average of four, which keeps thin text readable. */
function halve({ width, height, pixels }: Screen): Screen {
  const half = { width: Math.floor(width / 2), height: Math.floor(height / 2) }
  const halved = Buffer.alloc(half.width * half.height * bytesPerPixel)
  const rowBytes = width * bytesPerPixel

  let target = 0
  for (let y = 0; y < half.height; y++) {
    for (let x = 0; x < half.width; x++) {
      // `corner` is the offset of the 2×2 block's top left pixel. Average each colour channel in turn.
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
