import type { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { readNutUps } from '../../../../src/features/power/nut/client.ts'
import { listen, listenAndHangUp } from '../../../fixtures/tcp.ts'
import { until } from '../../../until.ts'

const host = '127.0.0.1'
const beginning = 'BEGIN LIST VAR ups\nVAR ups ups.status "OB LB"\n'

/** A server that answers each request in the given way, and notes what it was sent. */
async function serve(answer: (socket: Socket) => void) {
  const seen = { requests: '', closedCount: 0 }
  const port = await listen(host, (socket) => {
    socket.on('error', () => socket.destroy())
    socket.on('close', () => seen.closedCount++)
    socket.on('data', (bytes) => {
      seen.requests += bytes
      answer(socket)
    })
  })
  return { ups: { address: { host, port }, name: 'ups' }, seen }
}

test('a reading sends one request, no login, and hangs up', async () => {
  const { ups, seen } = await serve((socket) => socket.write(`${beginning}END LIST VAR ups\n`))

  expect(await readNutUps(ups)).toEqual({ state: 'read', source: 'battery', isBatteryLow: true })
  await until(() => seen.closedCount === 1, 'the end of the connection')
  expect(seen.requests).toBe('LIST VAR ups\n')
})

test('a list that breaks off is no reading', async () => {
  const { ups } = await serve((socket) => socket.end(beginning))
  expect(await readNutUps(ups)).toEqual({ state: 'unknown', fault: 'unreachable' })
})

test('a reset connection is no reading', async () => {
  const ups = { address: { host, port: await listenAndHangUp() }, name: 'ups' }
  expect(await readNutUps(ups)).toEqual({ state: 'unknown', fault: 'unreachable' })
})

test('a server that keeps sending a little is given up at the time limit', async () => {
  const { ups } = await serve((socket) => {
    socket.write(beginning)
    const timer = setInterval(() => socket.write('VAR ups ups.load "1"\n'), 20)
    socket.on('close', () => clearInterval(timer))
  })
  expect(await readNutUps(ups, { timeoutMs: 200 })).toEqual({ state: 'unknown', fault: 'unreachable' })
})

test('a reply of a megabyte is refused', async () => {
  const { ups } = await serve((socket) => socket.write(`${beginning}${'x'.repeat(2 ** 20)}\nEND LIST VAR ups\n`))
  expect(await readNutUps(ups)).toEqual({ state: 'unknown', fault: 'unreadable' })
})

test('a name with a second line is never sent', async () => {
  const { ups, seen } = await serve((socket) => socket.end('ERR UNKNOWN-UPS\n'))

  expect(await readNutUps({ ...ups, name: 'ups\nVER' })).toEqual({ state: 'unknown', fault: 'unknown-ups' })
  expect(seen.requests).toBe('')
})
