/**
 * Reads the status of a UPS from `upsd`, the server of Network UPS Tools (NUT), which uses a line-based TCP protocol.
 *
 * Each reading opens a connection and sends one command, `LIST VAR <name>`, which doesn't need an account. We never log
 * in, because NUT's primary waits for all logged-in clients before it shuts down.
 *
 * Failures are returned as the state `unknown` with a reason. They don't mean that the power has failed.
 */
import { connect } from 'node:net'
import type { UpsFault, UpsReading } from '../power.ts'
import { type NutReply, ReplyParser } from './reply.ts'
import { interpretVariables } from './status.ts'

interface NutUps {
  address: { host: string; port: number }
  name: string
}

const defaultTimeoutMs = 3000
/** A typical UPS responds with a few kilobytes, and a large power strip with a few dozen. */
const maxReplyBytes = 256 * 1024

/** Reads the UPS, and never throws. The timeout covers everything from the DNS lookup to the last line. */
export async function readNutUps(ups: NutUps, { timeoutMs = defaultTimeoutMs } = {}): Promise<UpsReading> {
  // Only allow a plain word as the name, because anything else could inject a second command.
  if (!/^[\w.-]+$/.test(ups.name)) return { state: 'unknown', fault: 'unknown-ups' }

  const reply = await listVariables(ups, timeoutMs)
  return reply.state === 'listed' ? interpretVariables(reply.variables) : { state: 'unknown', fault: reply.fault }
}

function listVariables({ address, name }: NutUps, timeoutMs: number): Promise<NutReply> {
  return new Promise((resolve) => {
    const socket = connect(address)
    const timer = setTimeout(() => fail('unreachable'), timeoutMs)
    const parser = new ReplyParser()

    function finish(reply: NutReply): void {
      clearTimeout(timer)
      socket.destroy()
      resolve(reply)
    }

    function fail(fault: UpsFault): void {
      finish({ state: 'failed', fault })
    }

    socket.on('error', () => fail('unreachable'))
    socket.on('close', () => fail('unreachable'))
    socket.on('data', (bytes: Buffer) => {
      if (socket.bytesRead > maxReplyBytes) return fail('unreadable')

      // Decode as Latin-1, in which no character can be split across packets. The protocol itself is ASCII.
      const reply = parser.add(bytes.toString('latin1'))
      if (reply !== 'incomplete') finish(reply)
    })

    socket.write(`LIST VAR ${name}\n`)
  })
}
