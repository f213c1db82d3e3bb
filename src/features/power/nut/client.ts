/**
 * Reads a UPS from `upsd`, the server of Network UPS Tools (NUT), which speaks a line-based protocol over TCP.
 *
 * Each reading opens a connection and sends one command, `LIST VAR <name>`, which needs no account. The client never
 * logs in, because NUT's primary waits for every client that has logged in before it shuts down.
 *
 * A failure is returned as the state `unknown` with a reason. It does not mean that the power has failed.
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
/** A UPS lists a few kilobytes, and a large power strip some tens. */
const maxReplyBytes = 256 * 1024

/** Does not throw. The time limit covers the whole exchange, from the look-up of the name to the last line. */
export async function readNutUps(ups: NutUps, { timeoutMs = defaultTimeoutMs } = {}): Promise<UpsReading> {
  // Anything but one plain word could add a second command to the request.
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

      // The protocol is ASCII, and in Latin-1 no character can be split between two packets.
      const reply = parser.add(bytes.toString('latin1'))
      if (reply !== 'incomplete') finish(reply)
    })

    socket.write(`LIST VAR ${name}\n`)
  })
}
