/**
 * A minimal VNC server for simulated VMs, with just enough for a viewer to take screenshots: RFB 3.8 (RFC 6143) with
 * password authentication and raw pixels. Based on `test/recordings/power/screen.jsonl.gz`.
 *
 * It responds to a request for a full update by sending the whole screen as one rectangle, and ignores incremental
 * requests. It doesn't handle key events, since keys are sent through the API's `sendkey` instead.
 */
import { createDecipheriv, randomBytes } from 'node:crypto'
import { on } from 'node:events'
import type { WebSocket } from 'ws'
import type { Picture, Size } from './pictures.ts'

/** A VM's display, which all of its viewers share. */
export interface VncDisplay {
  name: string
  /** QEMU has only one password, and opening a new console replaces it. */
  password: string
  viewers: Set<WebSocket>
  /** The pixel format that a viewer gets unless it requests another. */
  pixelFormat: Buffer
  /** Returns the current picture, or `undefined` while the display sends no pixels. */
  draw(): Picture | undefined
  measure(): Size
}

/** 32 bits per pixel, with red, green and blue shifted by 16, 8 and 0 bits. */
export const QEMU_PIXEL_FORMAT = Buffer.from('2018000100ff00ff00ff100800000000', 'hex')
/** 8 bits per pixel: three each for red and green, and two for blue. */
export const VNCTERM_PIXEL_FORMAT = Buffer.from('08080000000700070003000306000000', 'hex')

const VERSION = 'RFB 003.008\n'
const PASSWORD_SECURITY = 2
/** Proxmox's web server splits the stream into WebSocket messages of at most this size. */
const MAX_MESSAGE_BYTES = 131_072

const MESSAGES = { setPixelFormat: 0, setEncodings: 2, updateRequest: 3 }
const ENCODINGS = { raw: 0, desktopSize: -223 }

interface Connection {
  read(byteCount: number): Promise<Buffer>
  write(...parts: Buffer[]): void
}

/** Serves one viewer. Resolves when it disconnects, fails to authenticate, or sends a message that isn't simulated. */
export async function serveVnc(socket: WebSocket, display: VncDisplay): Promise<void> {
  const connection = openConnection(socket)
  try {
    if (!(await checkPassword(connection, display))) return

    // A viewer that doesn't want to share the display disconnects all others.
    const [isShared] = await connection.read(1)
    if (!isShared) for (const viewer of display.viewers) viewer.terminate()
    display.viewers.add(socket)
    await sendPictures(connection, display)
  } catch (error) {
    if (!(error instanceof ViewerLeft)) throw error
  } finally {
    display.viewers.delete(socket)
  }
}

class ViewerLeft extends Error {}

/** Wraps the WebSocket as a byte stream, since RFB messages don't align with WebSocket messages. */
function openConnection(socket: WebSocket): Connection {
  const messages = on(socket, 'message', { close: ['close'] })
  let unread = Buffer.alloc(0)

  return {
    async read(byteCount) {
      while (unread.length < byteCount) {
        const { done, value } = await messages.next()
        if (done) throw new ViewerLeft()
        unread = Buffer.concat([unread, value[0]])
      }
      const bytes = unread.subarray(0, byteCount)
      unread = unread.subarray(byteCount)
      return bytes
    },
    write(...parts) {
      const bytes = Buffer.concat(parts)
      for (let start = 0; start < bytes.length; start += MAX_MESSAGE_BYTES) {
        socket.send(bytes.subarray(start, start + MAX_MESSAGE_BYTES))
      }
    },
  }
}

/** Performs the handshake (version, security type, password challenge), and returns whether it succeeded. */
async function checkPassword({ read, write }: Connection, display: VncDisplay): Promise<boolean> {
  write(Buffer.from(VERSION))
  if (String(await read(VERSION.length)) !== VERSION) return false

  // Offer exactly one security type, the password.
  write(Buffer.of(1, PASSWORD_SECURITY))
  if ((await read(1))[0] !== PASSWORD_SECURITY) return false

  const challenge = randomBytes(16)
  write(challenge)
  const isCorrect = decryptResponse(await read(challenge.length), display.password).equals(challenge)
  // The result is 0 for success, or 1 followed by the reason.
  if (isCorrect) write(int32(0))
  else write(int32(1), withLength('Authentication failed\0'))
  return isCorrect
}

/**
 * Decrypts the viewer's response to the challenge. VNC uses DES, keyed with the first eight characters of the password
 * with each byte's bits reversed. Triple DES with the same key three times is equivalent to DES.
 */
function decryptResponse(response: Buffer, password: string): Buffer {
  const mirror = (byte: number): number => Number.parseInt([...byte.toString(2).padStart(8, '0')].reverse().join(''), 2)
  const key = Buffer.from(password.padEnd(8, '\0').slice(0, 8), 'latin1').map(mirror)
  return createDecipheriv('des-ede3', Buffer.alloc(24, key), null).setAutoPadding(false).update(response)
}

/** Announces the screen's size and format, then handles the viewer's messages until it sends an unsupported one. */
async function sendPictures({ read, write }: Connection, display: VncDisplay): Promise<void> {
  let { pixelFormat } = display
  let size = display.measure()
  let canResize = false
  write(uint16s(size.width, size.height), pixelFormat, withLength(display.name))

  function sendUpdate(picture: Picture): void {
    // The header has the message type (0), the number of rectangles (1), and the rectangle's x, y, width and height.
    const header = (encoding: number): Buffer[] => [uint16s(0, 1, 0, 0, picture.width, picture.height), int32(encoding)]
    const hasResized = picture.width !== size.width || picture.height !== size.height
    if (hasResized && canResize) write(...header(ENCODINGS.desktopSize))
    size = picture
    write(...header(ENCODINGS.raw), encodePixels(picture, pixelFormat))
  }

  for (;;) {
    // The lengths below are those of each message's body in RFC 6143, section 7.5, including its padding.
    const [type] = await read(1)
    if (type === MESSAGES.setPixelFormat) pixelFormat = (await read(19)).subarray(3)
    else if (type === MESSAGES.setEncodings) {
      const count = (await read(3)).readUInt16BE(1)
      canResize = (await read(4 * count)).includes(int32(ENCODINGS.desktopSize))
    } else if (type === MESSAGES.updateRequest) {
      const [wantsOnlyChanges] = await read(9)
      const picture = wantsOnlyChanges ? undefined : display.draw()
      if (picture) sendUpdate(picture)
    } else return
  }
}

/** Converts a picture to raw pixels. `format` is RFB's 16-byte `PIXEL_FORMAT` structure. */
function encodePixels({ colors }: Picture, format: Buffer): Buffer {
  const bytesPerPixel = format.readUInt8(0) / 8
  const isBigEndian = format.readUInt8(2) !== 0
  const [redMax, greenMax, blueMax] = [format.readUInt16BE(4), format.readUInt16BE(6), format.readUInt16BE(8)]
  const [redShift = 0, greenShift = 0, blueShift = 0] = format.subarray(10)
  const scale = (channel: number, max: number): number => Math.round(((channel & 0xff) * max) / 0xff)

  const bytes = Buffer.alloc(colors.length * bytesPerPixel)
  colors.forEach((color, index) => {
    const red = scale(color >> 16, redMax) << redShift
    const green = scale(color >> 8, greenMax) << greenShift
    const pixel = red | green | (scale(color, blueMax) << blueShift)
    for (let byte = 0; byte < bytesPerPixel; byte++) {
      bytes[index * bytesPerPixel + byte] = pixel >> (8 * (isBigEndian ? bytesPerPixel - 1 - byte : byte))
    }
  })
  return bytes
}

const uint16s = (...values: number[]): Buffer => Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]))

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

const withLength = (text: string): Buffer => Buffer.concat([int32(Buffer.byteLength(text)), Buffer.from(text)])
