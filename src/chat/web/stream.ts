/**
 * Pushes the messages of a channel to the browser as server-sent events.
 *
 * Every new message and every edit gets the next sequence number of its channel, `seq`. The stream sends whatever is
 * newer than the last `seq` that it sent, and then sleeps until the channel changes or a heartbeat is due. A browser
 * that reconnects sends that number as `Last-Event-ID`, so it continues where it stopped.
 *
 * Session and role are checked on every read, so signing out or losing a role also takes effect on an open stream.
 */
import type { Hono } from 'hono'
import { streamSSE } from 'hono/streaming'
import type { ListedMessage } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { ApiFault } from './api-fault.ts'
import { readQuery, requests } from './requests.ts'
import { requireSession, type SessionEnv, type SessionPorts } from './session.ts'
import { type ReadPorts, readVisible } from './visible-messages.ts'

const heartbeatMs = 15_000
/** While Redis does not answer. */
const retryMs = 1000

interface StreamPorts extends SessionPorts, ReadPorts {
  channels: ReadPorts['channels'] & {
    /** Calls `changed` whenever the channel may have something new. Returns a function that ends that. */
    listen(channel: string, changed: () => void): () => void
  }
  /** The messages about a failure of Redis, which are not stored yet. */
  listHeld?(channel: string): ListedMessage[]
}

/** The messages of a channel and their edits as server-sent events. The event id is the `seq` from which it can go on. */
export function streamRoute(app: Hono<SessionEnv>, ports: StreamPorts): void {
  app.get('/api/stream', async (c) => {
    const lastSeq = c.req.header('last-event-id')
    const { channel, after } = readQuery(c, requests.list, lastSeq === undefined ? {} : { after: lastSeq })
    // A browser does not show comments to its page, which needs the heartbeat to notice a dead connection.
    const heartbeat = c.req.query('heartbeat') === 'event' ? 'event: heartbeat\ndata: \n\n' : ': \n\n'

    const read = async (seq: number) => {
      // Sessions and roles can end while the stream is open.
      if (ports.signIn === 'link') await requireSession(c, ports)
      return readVisible(c.get('session')?.identity, channel, seq, ports)
    }
    // Without Redis no session can be checked. A stream that is open already still gets the messages that say why.
    const readHeld = (seq: number) => {
      const unseen = ports.listHeld?.(channel).filter((message) => message.seq > seq) ?? []
      if (unseen.length === 0) return undefined

      const onlyHeld = { ...ports, channels: { after: async () => unseen } }
      return bestEffort(
        readVisible(c.get('session')?.identity, channel, seq, onlyHeld),
        'they need a role in the channel',
      )
    }
    // This only checks that the person may read. Once the stream is open, an error could not be answered.
    await read(Number.MAX_SAFE_INTEGER)

    // By default nginx holds a response back until its buffer is full. This header turns that off.
    c.header('x-accel-buffering', 'no')
    return streamSSE(c, async (stream) => {
      let seq = after
      let wake = () => {}
      const stopListening = ports.channels.listen(channel, () => wake())
      stream.onAbort(() => wake())
      await stream.write('retry: 1000\n\n')

      while (!stream.aborted) {
        const wakeUp = new Promise<void>((resolve) => {
          wake = resolve
        })
        const changed = await read(seq).catch(async (error: unknown) =>
          error instanceof ApiFault ? ('ended' as const) : readHeld(seq),
        )
        if (changed === 'ended') break
        for (const message of changed?.messages ?? []) {
          await stream.writeSSE({ id: String(message.seq), event: 'message', data: JSON.stringify(message) })
        }

        const isBehind = changed !== undefined && changed.seq > seq
        seq = changed?.seq ?? seq
        if (isBehind) continue

        const timer = setTimeout(wake, changed ? heartbeatMs : retryMs)
        await wakeUp
        clearTimeout(timer)
        if (!stream.aborted) await stream.write(heartbeat)
      }
      stopListening()
    })
  })
}
