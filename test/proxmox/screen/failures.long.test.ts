/** Consoles that misbehave. Each case also checks that the connection is closed, and that the error has no secret. */
import { EventEmitter, once } from 'node:events'
import { inspect } from 'node:util'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { screenErrors } from '../../../src/features/screen/errors.ts'
import { explainConsoleError } from '../../../src/features/screen/screenshot.ts'
import { PveError } from '../../../src/proxmox/errors/errors.ts'
import { toMessageError } from '../../../src/syntax/error-message.ts'
import { en } from '../../../src/text/en.ts'
import { failureOf, json } from '../server.ts'
import { guest, password, startConsoleNode, ticket, ticketSignature, type Upgrade } from './console-node.ts'
import * as rfb from './rfb-stream.ts'

afterEach(() => void vi.useRealTimers())

function expectNoSecret(error: Error): void {
  const everything = inspect(error, { depth: null, showHidden: true })
  for (const secret of [password, encodeURIComponent(password), ticketSignature])
    expect(everything).not.toContain(secret)
}

/**
 * `served` resolves when `serve` has done its part, and `ended` when the first connection is closed. undici tries again
 * after a 401.
 */
async function startConsole<T>(serve: (upgrade: Upgrade) => T | Promise<T>) {
  const events = new EventEmitter()
  const node = await startConsoleNode(async (upgrade) => {
    upgrade.socket.once('end', () => events.emit('ended')).once('close', () => events.emit('ended'))
    events.emit('served', await serve(upgrade))
  })
  onTestFinished(node.close)

  return { ...node, served: once(events, 'served').then(([result]): T => result), ended: once(events, 'ended') }
}

/** Sends bytes, and then ignores everything, even the request to close. */
const sendAndIgnore =
  (...parts: Buffer[]) =>
  async ({ accept, socket }: Upgrade): Promise<void> => {
    const webSocket = await accept()
    socket.removeAllListeners('data').resume()
    for (const part of parts) webSocket.send(part)
  }

const answerWith = (head: string) => (upgrade: Upgrade) =>
  upgrade.socket.resume().write(`HTTP/1.1 ${head}\r\nContent-Length: 0\r\n\r\n`)

test.each([
  ['closed', 'drops the connection', ({ socket }: Upgrade) => socket.destroy()],
  ['closed', 'refuses with the ticket', answerWith(`401 invalid ticket ${ticket}`)],
  ['closed', 'redirects', answerWith('302 Found\r\nLocation: /elsewhere')],
  ['closed', 'closes with the ticket', async ({ accept }: Upgrade) => (await accept()).close(1011, ticket)],
  ['closed', 'sends a message of 2 MB', sendAndIgnore(Buffer.alloc(2e6))],
  ['protocol', 'repeats the ticket', sendAndIgnore(Buffer.from(ticket))],
  ['password-refused', 'refuses', sendAndIgnore(rfb.greeting, Buffer.from(`\0\0\0\x01\0\0\0\x08${password}`))],
  ['too-large', 'announces a huge screen', sendAndIgnore(rfb.handshake(65_535, 65_535))],
])('%s: the console %s', async (reason, _, serve) => {
  const { pve, ended } = await startConsole<unknown>(serve)
  const error = await failureOf(pve.guestScreen(guest))

  expect(error).toMatchObject({ name: 'ScreenError', reason })
  expectNoSecret(error)
  await ended
})

test.each([
  ['before the WebSocket opens', ({ socket }: Upgrade) => socket.resume()],
  ['before the handshake', sendAndIgnore()],
  ['during the handshake', sendAndIgnore(rfb.greeting)],
  ['in the picture', sendAndIgnore(rfb.handshake(720, 400), rfb.update(rfb.rawHeader(0, 0, 720, 400)))],
])('a console that stalls %s is given up after 12 s', async (_, serve) => {
  const { pve, served, ended } = await startConsole<unknown>(serve)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const failure = failureOf(pve.guestScreen(guest))
  await served
  vi.advanceTimersByTime(12_000)

  expect(await failure).toMatchObject({ reason: 'timeout' })
  expectNoSecret(await failure)
  await ended
})

test('bytes that trickle in do not extend the 12 s', async () => {
  const { pve, served } = await startConsole(({ accept }) => accept())
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const failure = failureOf(pve.guestScreen(guest))
  const webSocket = await served

  vi.advanceTimersByTime(11_000)
  webSocket.send(rfb.greeting)
  await once(webSocket, 'message')
  vi.advanceTimersByTime(1000)
  expect(await failure).toMatchObject({ reason: 'timeout' })
})

test('a node that does not answer vncproxy is given up after 12 s, and is not asked again', async () => {
  const { pve, node } = await startConsole(() => {})
  node.answer(() => {})
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const failure = failureOf(pve.guestScreen(guest))
  await node.reached(1)
  vi.advanceTimersByTime(12_000)

  expect(await failure).toMatchObject({ reason: 'timeout' })
  expect(node.hits).toHaveLength(1)
})

test('the connection ends after a picture, even if the server would keep it', async () => {
  const screen = { width: 1, height: 1, pixels: Buffer.of(1, 2, 3) }
  const { pve, ended } = await startConsole(sendAndIgnore(rfb.handshake(1, 1), rfb.update(rfb.rawRectangle(screen))))
  expect(await pve.guestScreen(guest)).toEqual(screen)
  await ended
})

test("the caller's signal ends the call with its own reason", async () => {
  const { pve, served, ended } = await startConsole(sendAndIgnore())
  const caller = new AbortController()
  const failure = failureOf(pve.guestScreen(guest, { signal: caller.signal }))
  await served
  caller.abort(new Error('no longer needed'))

  expect(await failure).toBe(caller.signal.reason)
  await ended
})

test.each([
  ['lacks a field', JSON.stringify({ data: { ticket, password } })],
  ['has a wrong type', JSON.stringify({ data: { port: '5900', ticket: [ticket], password } })],
  ['is cut', JSON.stringify({ data: { ticket, password } }).slice(0, -2)],
])('an answer to vncproxy that %s is not quoted', async (_, body) => {
  const { pve, node } = await startConsole(() => {})
  node.answer((_hit, response) => response.end(body))
  expectNoSecret(await failureOf(pve.guestScreen(guest)))
})

test('a refusal of vncproxy is a PveError', async () => {
  const { pve, node } = await startConsole(() => {})
  node.answer((_, response) => json(response, 403, { data: null }, 'Permission check failed (/vms/110, VM.Console)'))
  await expect(pve.guestScreen(guest)).rejects.toThrow(PveError)
})

test('a key whose answer is lost is not sent again', async () => {
  const { pve, node } = await startConsole(() => {})
  node.answer(({ socket }) => socket.destroy())
  await expect(pve.sendKey(guest, 'ret')).rejects.toMatchObject({ name: 'OutcomeUnknown' })
  expect(node.hits).toMatchObject([{ method: 'PUT', body: 'key=ret' }])
})

test.each([
  [
    'a proxy drops the header Upgrade',
    answerWith('200 OK'),
    'the WebSocket to the console never opened',
    'no-websocket',
  ],
  [
    'the open console is closed',
    async ({ accept }: Upgrade) => (await accept()).close(),
    'The VM may have stopped',
    'screen-closed',
  ],
])('the advice fits when %s', async (_, serve, says, code) => {
  const { pve } = await startConsole<unknown>(serve)
  const error = explainConsoleError(await failureOf(pve.guestScreen(guest)), pve, guest)!
  expect(toMessageError(en, screenErrors.en, error)).toMatchObject({
    code,
    says: expect.stringContaining(says),
  })
})
