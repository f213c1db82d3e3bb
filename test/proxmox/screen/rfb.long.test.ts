import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { encodePng } from '../../../src/features/png/encode-png.ts'
import { RfbReader } from '../../../src/proxmox/calls/rfb.ts'
import { ScreenError } from '../../../src/proxmox/errors/screen-error.ts'
import type { Screen } from '../../../src/proxmox/port.ts'
import * as rfb from './rfb-stream.ts'

const screens: fc.Arbitrary<Screen> = fc
  .tuple(fc.integer({ min: 2, max: 12 }), fc.integer({ min: 2, max: 12 }))
  .chain(([width, height]) =>
    fc
      .uint8Array({ minLength: width * height * 3, maxLength: width * height * 3 })
      .map((pixels) => ({ width, height, pixels: Buffer.from(pixels) })),
  )

/** An unfinished picture of another size, and then the screen in overlapping parts, with other messages in between. */
const streams = fc
  .tuple(screens, screens, fc.subarray([rfb.bell, rfb.clipboard, rfb.colorMap]))
  .map(([earlier, screen, others]) => {
    const topRow = rfb.rawRectangle(screen, 0, 0, screen.width, 1)
    const bytes = Buffer.concat([
      rfb.handshake(earlier.width, earlier.height),
      rfb.update(rfb.rawRectangle(earlier, 0, 1)),
      ...others,
      rfb.update(rfb.desktopSize(screen.width, screen.height), topRow),
      rfb.update(topRow, rfb.rawRectangle(screen, 1, 0), rfb.rawRectangle(screen, 1, 1)),
      ...others,
      rfb.update(rfb.rawRectangle(screen, 0, 1, 1)),
    ])
    return { screen, bytes }
  })

const pieceSizes = fc.array(fc.integer({ min: 1, max: 300 }), { minLength: 1 })

function read(bytes: Buffer, sizes: number[] = [bytes.length]): Screen | undefined {
  const reader = new RfbReader('password', () => {})
  for (let start = 0, count = 0; start < bytes.length; count++) {
    const end = start + sizes[count % sizes.length]!
    const screen = reader.push(bytes.subarray(start, end))
    if (screen) return screen
    start = end
  }
  return undefined
}

/** The garbage collector can only lower the figure, so a reader that stays within a cap always passes. */
function measureAllocatedBytes(work: () => void): number {
  const before = process.memoryUsage().arrayBuffers
  work()
  return process.memoryUsage().arrayBuffers - before
}

const tinyScreen: Screen = { width: 1, height: 1, pixels: Buffer.of(1, 2, 3) }

test('the picture is the same wherever its bytes are split', async () => {
  const property = fc.property(streams, pieceSizes, ({ screen, bytes }, sizes) => {
    expect(read(bytes, sizes)).toEqual(screen)
  })
  await fc.assert(property, { numRuns: 300 })
})

test('a stream that is cut gives no picture', async () => {
  const property = fc.property(streams, fc.nat(), pieceSizes, ({ bytes }, cut, sizes) => {
    expect(read(bytes.subarray(0, cut % bytes.length), sizes)).toBeUndefined()
    expect(read(bytes.subarray(0, -1))).toBeUndefined()
  })
  await fc.assert(property, { numRuns: 300 })
})

test('damaged and random bytes give a whole picture, nothing or a ScreenError, within 34 MB', async () => {
  const changes = fc.array(fc.tuple(fc.nat(400), fc.nat(255)), { minLength: 1, maxLength: 4 })
  const damaged = fc.tuple(streams, changes).map(([{ bytes }, places]) => {
    for (const [place, value] of places) bytes[place] = value
    return bytes
  })

  const side = fc.oneof(fc.nat(2160), fc.nat(65_535))
  const noise = fc.uint8Array({ maxLength: 2000, size: 'max' })
  const random = fc.tuple(side, side, fc.nat(3), noise).map(([width, height, depth, tail]) => {
    const start = [rfb.greeting, rfb.handshake(width, height), rfb.update(rfb.rawHeader(0, 0, 9, height))]
    return Buffer.concat([...(depth === 3 ? start.slice(1) : start.slice(0, depth).slice(-1)), tail])
  })

  const outcomes = new Set<string>()
  const property = fc.property(fc.oneof(damaged, random), pieceSizes, (bytes, sizes) => {
    const allocatedBytes = measureAllocatedBytes(() => {
      try {
        const screen = read(bytes, sizes)
        if (screen) expect(screen.pixels.length).toBe(screen.width * screen.height * 3)
        outcomes.add(screen ? 'picture' : 'nothing')
      } catch (error) {
        if (!(error instanceof ScreenError)) throw error
        outcomes.add(error.reason)
      }
    })
    expect(allocatedBytes).toBeLessThan(34e6)
  })
  await fc.assert(property, { numRuns: 1000 })
  expect([...outcomes].sort()).toEqual(['nothing', 'password-refused', 'picture', 'protocol', 'too-large'])
})

test.each([
  ['at the start', rfb.handshake(3841, 2160)],
  ['later', Buffer.concat([rfb.handshake(720, 400), rfb.update(rfb.desktopSize(3841, 2160))])],
])('a screen that is too large is refused before memory is taken: %s', (_, bytes) => {
  const refusal = expect.objectContaining({ reason: 'too-large', width: 3841, height: 2160 })
  expect(measureAllocatedBytes(() => expect(() => read(bytes)).toThrow(refusal))).toBeLessThan(1e6)
})

test('an endless stream is not stored, and is refused after 100 MB', () => {
  const reader = new RfbReader('password', () => {})
  reader.push(rfb.handshake(720, 400))
  const megabyteOfText = Buffer.concat([Buffer.from('03000000000f4240', 'hex'), Buffer.alloc(1e6)])

  const flood = (): void => {
    for (let count = 0; count < 100; count++) reader.push(megabyteOfText)
  }
  expect(measureAllocatedBytes(() => expect(flood).toThrow('too many bytes'))).toBeLessThan(1e6)
})

test.each([
  ['too many messages', rfb.update()],
  ['too many changes of size', rfb.update(rfb.desktopSize(3840, 2160))],
])('a server that never finishes is refused: %s', (problem, message) => {
  expect(() => read(Buffer.concat([rfb.handshake(1, 1), ...Array(1000).fill(message)]))).toThrow(problem)
})

test('pixels beyond the edge of the screen are dropped', () => {
  const larger = { width: 2, height: 2, pixels: Buffer.of(1, 2, 3, ...Array(9).fill(9)) }
  expect(read(Buffer.concat([rfb.handshake(1, 1), rfb.update(rfb.rawRectangle(larger))]))).toEqual(tinyScreen)
})

test('after a change of size, the whole new screen is requested', () => {
  const sent: string[] = []
  const reader = new RfbReader('password', (bytes) => sent.push(bytes.toString('hex')))
  reader.push(Buffer.concat([rfb.handshake(720, 400), rfb.update(rfb.desktopSize(1024, 768))]))
  expect(sent.at(-1)).toBe('03000000000004000300')
})

test('a PNG has exactly the pixels of its screen', async () => {
  const property = fc.property(screens, async (screen) => {
    expect(rfb.decodePng(await encodePng(screen))).toEqual(screen)
  })
  await fc.assert(property, { numRuns: 30 })
})
