/**
 * Reads a single screenshot from a VNC server. VNC's protocol is RFB 3.8 (RFC 6143): the client answers a password
 * challenge, chooses a pixel format, and then requests screen updates, which consist of rectangles.
 *
 * Data arrives in chunks of any size, so the parser is written as generators that yield the number of bytes they need
 * next. For example, `const header = yield 12` resumes once twelve bytes have arrived. The buffer that it receives is
 * only valid until the next `yield`.
 *
 * The guest controls the size of its screen, so we validate every number from the server before using it.
 */
import { createCipheriv } from 'node:crypto'
import { ScreenError } from '../errors/screen-error.ts'
import type { Screen } from '../replies/screen.ts'

/** A parser step that yields how many bytes it needs, is resumed with those bytes, and finally returns a `T`. */
type Parser<T> = Generator<number, T, Buffer>
type Send = (bytes: Buffer) => void
type Size = Pick<Screen, 'width' | 'height'>

/** The largest screen that we accept: 4K, which needs 33 MB of memory while it is being read. */
export const maxScreenSize: Size = { width: 3840, height: 2160 }

const bytesPerWirePixel = 4
const bytesPerRgbPixel = 3
/** The most bytes that the parser requests at once, which is one row of pixels. */
const maxFieldBytes = maxScreenSize.width * bytesPerWirePixel
/** The limit on the total bytes received. It allows for three full screens, because a resize restarts the image. */
const maxStreamBytes = 3 * maxFieldBytes * maxScreenSize.height
/** A generous limit. QEMU needs one message for the image and one for each resize. */
const maxMessages = 1000
const maxSizeChanges = 8

const protocolVersion = 'RFB 003.008\n'
const vncAuthentication = 2
/** The flag for sharing the session. Without it, QEMU would disconnect anyone else who is viewing the console. */
const sharedSession = 1

const clientMessage = { setPixelFormat: 0, setEncodings: 2, updateRequest: 3 }
const serverMessage = { update: 0, colorMap: 1, bell: 2, clipboard: 3 }
const encodings = { raw: 0, desktopSize: -223 }

/** Consumes the server's bytes and replies through `send`. Only keeps the image and one row in memory. */
export class RfbReader {
  readonly #parser: Parser<Screen>
  readonly #field = Buffer.alloc(maxFieldBytes)
  #step: IteratorResult<number, Screen>
  #filledBytes = 0
  #streamBytes = 0

  constructor(password: string, send: Send) {
    this.#parser = readScreen(password, send)
    this.#step = this.#parser.next()
  }

  /**
   * Feeds in the next chunk. Returns the image once it is complete, and `undefined` while more data is needed.
   * @throws ScreenError, after which the reader must not be used again
   */
  push(bytes: Buffer): Screen | undefined {
    this.#streamBytes += bytes.length
    if (this.#streamBytes > maxStreamBytes) throw protocolError('too many bytes')

    let offset = 0
    while (!this.#step.done) {
      // Collect bytes in `#field` until we have as many as the parser asked for, and then resume it with them.
      const fieldBytes = this.#step.value
      const copiedBytes = bytes.copy(this.#field, this.#filledBytes, offset, offset + fieldBytes - this.#filledBytes)
      offset += copiedBytes
      this.#filledBytes += copiedBytes
      if (this.#filledBytes < fieldBytes) return undefined

      this.#filledBytes = 0
      this.#step = this.#parser.next(this.#field.subarray(0, fieldBytes))
    }
    return this.#step.value
  }
}

const protocolError = (problem: string): ScreenError => new ScreenError('protocol', { problem })

/** Runs the whole session: logs in, sets the pixel format, and requests updates until every pixel has arrived. */
function* readScreen(password: string, send: Send): Parser<Screen> {
  yield* authenticate(password, send)

  send(Buffer.of(sharedSession))
  // `ServerInit` has the screen size (4 bytes), a pixel format (16) and the length of the name that follows (4).
  const serverInit = yield 24
  const canvas = new Canvas(readSize(serverInit, 0))
  const nameBytes = serverInit.readUInt32BE(20)
  yield* skip(nameBytes)

  send(buildPixelFormat())
  send(buildEncodings())
  send(buildUpdateRequest(canvas.size))

  for (let count = 0; count < maxMessages; count++) {
    const type = (yield 1).readUInt8()
    if (type !== serverMessage.update) {
      yield* skipMessage(type)
      continue
    }

    yield* readUpdate(canvas)
    if (canvas.isComplete) return canvas.toScreen()
    send(buildUpdateRequest(canvas.size))
  }
  throw protocolError('too many messages')
}

function* authenticate(password: string, send: Send): Parser<void> {
  const version = (yield protocolVersion.length).toString('latin1')
  if (version !== protocolVersion) throw protocolError('another version than 3.8')
  send(Buffer.from(protocolVersion))

  const typeCount = (yield 1).readUInt8()
  const securityTypes = yield typeCount
  if (!securityTypes.includes(vncAuthentication)) throw protocolError('no login by password')
  send(Buffer.of(vncAuthentication))

  const challenge = yield 16
  send(encryptChallenge(challenge, password))
  const hasFailed = (yield 4).readUInt32BE() !== 0
  if (hasFailed) throw new ScreenError('password-refused')
}

/**
 * Encrypts the challenge as VNC requires: with DES, using the password with each byte's bits reversed as the key. Node
 * only offers triple DES, which is equivalent to DES if all three keys are the same.
 */
function encryptChallenge(challenge: Buffer, password: string): Buffer {
  const passwordBytes = Buffer.alloc(8)
  passwordBytes.write(password, 'latin1')
  const key = passwordBytes.map(reverseBits)

  const cipher = createCipheriv('des-ede3', Buffer.concat([key, key, key]), null).setAutoPadding(false)
  return Buffer.concat([cipher.update(challenge), cipher.final()])
}

function reverseBits(byte: number): number {
  let reversed = 0
  for (let bit = 0; bit < 8; bit++) reversed = (reversed << 1) | ((byte >> bit) & 1)
  return reversed
}

/**
 * Builds the message that selects QEMU's native pixel format (blue, green, red and an unused byte), so that it doesn't
 * have to convert anything. A serial terminal would otherwise send 8 bits per pixel.
 */
function buildPixelFormat(): Buffer {
  const [bitsPerPixel, depth, isBigEndian, isTrueColor] = [32, 24, 0, 1]
  // Red, green and blue each have a maximum of 255, written as two bytes.
  const channelMaxima = [0, 255, 0, 255, 0, 255]
  const channelShifts = [16, 8, 0]
  const padding = [0, 0, 0]

  const format = [bitsPerPixel, depth, isBigEndian, isTrueColor, ...channelMaxima, ...channelShifts, ...padding]
  return Buffer.of(clientMessage.setPixelFormat, ...padding, ...format)
}

/** Builds the message that lists the two encodings we support: raw pixels and screen size changes. */
function buildEncodings(): Buffer {
  const message = Buffer.alloc(12)
  message.writeUInt8(clientMessage.setEncodings)
  // The number of encodings, at offset 2.
  message.writeUInt16BE(2, 2)
  message.writeInt32BE(encodings.raw, 4)
  message.writeInt32BE(encodings.desktopSize, 8)
  return message
}

/** Builds a request for the whole screen. The bytes left at zero mean "not incremental" and "start at (0, 0)". */
function buildUpdateRequest({ width, height }: Size): Buffer {
  const message = Buffer.alloc(10)
  message.writeUInt8(clientMessage.updateRequest)
  message.writeUInt16BE(width, 6)
  message.writeUInt16BE(height, 8)
  return message
}

const readSize = (bytes: Buffer, offset: number): Size => ({
  width: bytes.readUInt16BE(offset),
  height: bytes.readUInt16BE(offset + 2),
})

function* readUpdate(canvas: Canvas): Parser<void> {
  // After one byte of padding comes the count. Each rectangle then starts with x, y, width, height and encoding.
  const rectangleCount = (yield 3).readUInt16BE(1)

  for (let count = 0; count < rectangleCount; count++) {
    const header = yield 12
    const corner = { x: header.readUInt16BE(0), y: header.readUInt16BE(2) }
    const size = readSize(header, 4)
    const encoding = header.readInt32BE(8)

    if (encoding === encodings.desktopSize) canvas.resize(size)
    else if (encoding === encodings.raw) yield* readPixels(canvas, corner, size)
    else throw protocolError('an encoding that was not requested')
  }
}

function* readPixels(canvas: Canvas, { x, y }: { x: number; y: number }, size: Size): Parser<void> {
  if (isTooLarge(size)) throw protocolError('a rectangle that is larger than any screen')
  if (size.width === 0) return

  for (let row = 0; row < size.height; row++) canvas.drawRow(x, y + row, yield size.width * bytesPerWirePixel)
}

function* skipMessage(type: number): Parser<void> {
  const bytesPerColor = 6
  // Read the message's fixed part, which ends with the number of colors or text bytes that follow.
  if (type === serverMessage.colorMap) yield* skip((yield 5).readUInt16BE(3) * bytesPerColor)
  else if (type === serverMessage.clipboard) yield* skip((yield 7).readUInt32BE(3))
  else if (type !== serverMessage.bell) throw protocolError('an unknown message')
}

function* skip(byteCount: number): Parser<void> {
  if (byteCount > maxStreamBytes) throw protocolError('too many bytes')
  for (let remaining = byteCount; remaining > 0; remaining -= maxFieldBytes) yield Math.min(remaining, maxFieldBytes)
}

const isTooLarge = ({ width, height }: Size): boolean => width > maxScreenSize.width || height > maxScreenSize.height

function checkSize(size: Size): Size {
  if (isTooLarge(size)) throw new ScreenError('too-large', { ...size, problem: `${size.width} × ${size.height}` })
  if (size.width === 0 || size.height === 0) throw protocolError('an empty screen')
  return size
}

/**
 * The image being assembled. Rectangles may overlap, so we track which pixels have arrived instead of just counting.
 */
class Canvas {
  size: Size
  #pixels = Buffer.alloc(0)
  #isDrawn = new Uint8Array(0)
  #drawnCount = 0
  #sizeChanges = 0

  constructor(size: Size) {
    this.size = checkSize(size)
  }

  get isComplete(): boolean {
    return this.#drawnCount === this.size.width * this.size.height
  }

  /** Changes the size and discards everything drawn so far. */
  resize(size: Size): void {
    this.#sizeChanges += 1
    if (this.#sizeChanges > maxSizeChanges) throw protocolError('too many changes of size')

    this.size = checkSize(size)
    this.#isDrawn.fill(0)
    this.#drawnCount = 0
  }

  /** Draws one row, converting it to RGB. Drops off-screen pixels, since QEMU rounds widths up to a multiple of 16. */
  drawRow(x: number, y: number, row: Buffer): void {
    const { width, height } = this.size
    if (y >= height) return
    this.#reserve(width * height)

    const pixels = this.#pixels
    const isDrawn = this.#isDrawn
    const visibleCount = Math.min(row.length / bytesPerWirePixel, width - x)
    for (let column = 0; column < visibleCount; column++) {
      const index = y * width + x + column
      const source = column * bytesPerWirePixel
      const target = index * bytesPerRgbPixel
      pixels[target] = row[source + 2]!
      pixels[target + 1] = row[source + 1]!
      pixels[target + 2] = row[source]!

      if (isDrawn[index] === 0) this.#drawnCount += 1
      isDrawn[index] = 1
    }
  }

  toScreen(): Screen {
    return { ...this.size, pixels: this.#pixels.subarray(0, this.#drawnCount * bytesPerRgbPixel) }
  }

  /** Allocates the buffers when the first pixels arrive, and only reallocates them for a larger screen. */
  #reserve(pixelCount: number): void {
    if (this.#isDrawn.length >= pixelCount) return
    this.#pixels = Buffer.alloc(pixelCount * bytesPerRgbPixel)
    this.#isDrawn = new Uint8Array(pixelCount)
  }
}
