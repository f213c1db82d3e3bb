/**
 * Reads one picture from a VNC server. Its protocol is RFB 3.8 (RFC 6143), in which the client answers a password
 * challenge, chooses a pixel format, and then requests updates that consist of rectangles.
 *
 * The bytes arrive in pieces of any size. So the protocol is written as generators that yield the number of bytes that
 * they need next: `const header = yield 12` continues once twelve have arrived. Such a buffer is valid until the next
 * `yield`. The guest chooses the size of its screen, so every number from the server is checked before it is used.
 */
import { createCipheriv } from 'node:crypto'
import { ScreenError } from '../errors/screen-error.ts'
import type { Screen } from '../replies/screen.ts'

type Reading<T> = Generator<number, T, Buffer>
type Send = (bytes: Buffer) => void
type Size = Pick<Screen, 'width' | 'height'>

/** 4K, which takes 33 MB while it is read. */
export const maxScreenSize: Size = { width: 3840, height: 2160 }

const bytesPerWirePixel = 4
const bytesPerRgbPixel = 3
/** The longest field is a row of pixels. */
const maxFieldBytes = maxScreenSize.width * bytesPerWirePixel
/** A change of size starts the picture again, so there is room for three. */
const maxStreamBytes = 3 * maxFieldBytes * maxScreenSize.height
/** QEMU needs one message for a picture, and one for each change of size. */
const maxMessages = 1000
const maxSizeChanges = 8

const protocolVersion = 'RFB 003.008\n'
const vncAuthentication = 2
/** Without it, QEMU disconnects the other viewers of the console. */
const sharedSession = 1

const clientMessage = { setPixelFormat: 0, setEncodings: 2, updateRequest: 3 }
const serverMessage = { update: 0, colorMap: 1, bell: 2, clipboard: 3 }
const encodings = { raw: 0, desktopSize: -223 }

/** Takes the server's bytes, and answers through `send`. It holds no more than the picture and one row. */
export class RfbReader {
  readonly #reading: Reading<Screen>
  readonly #field = Buffer.alloc(maxFieldBytes)
  #step: IteratorResult<number, Screen>
  #filledBytes = 0
  #streamBytes = 0

  constructor(password: string, send: Send) {
    this.#reading = readScreen(password, send)
    this.#step = this.#reading.next()
  }

  /** Returns the picture once it is complete. @throws ScreenError, after which the reader must not be used */
  push(bytes: Buffer): Screen | undefined {
    this.#streamBytes += bytes.length
    if (this.#streamBytes > maxStreamBytes) throw protocolError('too many bytes')

    let offset = 0
    while (!this.#step.done) {
      const fieldBytes = this.#step.value
      const copiedBytes = bytes.copy(this.#field, this.#filledBytes, offset, offset + fieldBytes - this.#filledBytes)
      offset += copiedBytes
      this.#filledBytes += copiedBytes
      if (this.#filledBytes < fieldBytes) return undefined

      this.#filledBytes = 0
      this.#step = this.#reading.next(this.#field.subarray(0, fieldBytes))
    }
    return this.#step.value
  }
}

const protocolError = (problem: string): ScreenError => new ScreenError('protocol', { problem })

function* readScreen(password: string, send: Send): Reading<Screen> {
  yield* authenticate(password, send)

  send(Buffer.of(sharedSession))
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

function* authenticate(password: string, send: Send): Reading<void> {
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

/** VNC uses DES, with the bits of each byte of the password reversed. Node has only triple DES, which is DES if its keys are equal. */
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

/** QEMU's own format, so it converts nothing: blue, green, red and an unused byte. A serial terminal would send 8 bits. */
function buildPixelFormat(): Buffer {
  const [bitsPerPixel, depth, isBigEndian, isTrueColor] = [32, 24, 0, 1]
  const channelMaxima = [0, 255, 0, 255, 0, 255]
  const channelShifts = [16, 8, 0]
  const padding = [0, 0, 0]

  const format = [bitsPerPixel, depth, isBigEndian, isTrueColor, ...channelMaxima, ...channelShifts, ...padding]
  return Buffer.of(clientMessage.setPixelFormat, ...padding, ...format)
}

function buildEncodings(): Buffer {
  const message = Buffer.alloc(12)
  message.writeUInt8(clientMessage.setEncodings)
  message.writeUInt16BE(2, 2)
  message.writeInt32BE(encodings.raw, 4)
  message.writeInt32BE(encodings.desktopSize, 8)
  return message
}

/** The zeros ask for the whole screen from its top left corner, not only for what has changed. */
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

function* readUpdate(canvas: Canvas): Reading<void> {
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

function* readPixels(canvas: Canvas, { x, y }: { x: number; y: number }, size: Size): Reading<void> {
  if (isTooLarge(size)) throw protocolError('a rectangle that is larger than any screen')
  if (size.width === 0) return

  for (let row = 0; row < size.height; row++) canvas.drawRow(x, y + row, yield size.width * bytesPerWirePixel)
}

function* skipMessage(type: number): Reading<void> {
  const bytesPerColor = 6
  if (type === serverMessage.colorMap) yield* skip((yield 5).readUInt16BE(3) * bytesPerColor)
  else if (type === serverMessage.clipboard) yield* skip((yield 7).readUInt32BE(3))
  else if (type !== serverMessage.bell) throw protocolError('an unknown message')
}

function* skip(byteCount: number): Reading<void> {
  if (byteCount > maxStreamBytes) throw protocolError('too many bytes')
  for (let left = byteCount; left > 0; left -= maxFieldBytes) yield Math.min(left, maxFieldBytes)
}

const isTooLarge = ({ width, height }: Size): boolean => width > maxScreenSize.width || height > maxScreenSize.height

function checkSize(size: Size): Size {
  if (isTooLarge(size)) throw new ScreenError('too-large', { ...size, problem: `${size.width} × ${size.height}` })
  if (size.width === 0 || size.height === 0) throw protocolError('an empty screen')
  return size
}

/** A picture in the making. Rectangles may overlap, so it marks each pixel that has arrived. */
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

  /** Discards what was drawn. */
  resize(size: Size): void {
    this.#sizeChanges += 1
    if (this.#sizeChanges > maxSizeChanges) throw protocolError('too many changes of size')

    this.size = checkSize(size)
    this.#isDrawn.fill(0)
    this.#drawnCount = 0
  }

  /** Drops what lies outside of the screen, since QEMU works with widths that are rounded up to 16 pixels. */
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

  /** Memory is taken only when pixels arrive, and again only for a larger screen. */
  #reserve(pixelCount: number): void {
    if (this.#isDrawn.length >= pixelCount) return
    this.#pixels = Buffer.alloc(pixelCount * bytesPerRgbPixel)
    this.#isDrawn = new Uint8Array(pixelCount)
  }
}
