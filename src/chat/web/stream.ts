/**
 * Streams a channel's messages to the browser as server-sent events.
 *
 * Every new message and every edit gets the channel's next sequence number, `seq`. The stream sends everything newer
 * than the last `seq` that it sent, then sleeps until the channel changes or a heartbeat is due. A browser that
 * reconnects sends that number as `Last-Event-ID`, so it resumes where it left off.
 *
 * We check the session and role on every read, so signing out or losing a role also affects streams that are open.
 */
import type { Hono } from 'hono'
import { streamSSE } from 'hono/streaming'
import type { ListedMessage } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { ApiFault } from './api-fault.ts'
import { type ChannelPorts, resolveChannel } from './channels.ts'
import { readQuery, requests } from './requests.ts'
import { requireSession, type SessionEnv, type SessionPorts } from './session.ts'
import { type ReadPorts, readVisible } from './visible-messages.ts'

const heartbeatMs = 15_000
/** How often to retry while Redis is unreachable. */
const retryMs = 1000

interface StreamPorts extends SessionPorts, ReadPorts, ChannelPorts {
  channels: ReadPorts['channels'] &
    ChannelPorts['channels'] & {
      /** Calls `changed` whenever the channel may have changed. Returns a function that unsubscribes. */
      listen(channel: string, changed: () => void): () => void
    }
  /** Lists the messages that report a Redis outage. They are held in memory because they can't be stored yet. */
  listHeld?(channel: string): ListedMessage[]
}

/** Registers `GET /api/stream`. The ID of each event is the `seq` after which a client can resume. */
export function streamRoute(app: Hono<SessionEnv>, ports: StreamPorts): void {
  app.get('/api/stream', async (c) => {
    const lastSeq = c.req.header('last-event-id')
    const { channel: name, after } = readQuery(c, requests.list, lastSeq === undefined ? {} : { after: lastSeq })
    const channel = await resolveChannel(c.get('session')?.identity, name, ports)
    // The default heartbeat is an SSE comment, but browsers don't expose those to scripts. Our page needs the heartbeat
    // to detect a dead connection, so it asks for a real event.
    const heartbeat = c.req.query('heartbeat') === 'event' ? 'event: heartbeat\ndata: \n\n' : ': \n\n'

    const readChanges = async (seq: number) => {
      // Check the session again each time, because it can end while the stream is open. `readVisible` checks the role.
      if (ports.signIn === 'link') await requireSession(c, ports)
      return readVisible(c.get('session')?.identity, channel, seq, ports)
    }
    // The fallback for when Redis is down. We can't check sessions then, but a stream that is already open still
    // receives the messages that explain the outage.
    const readHeld = (seq: number) => {
      const unseen = ports.listHeld?.(channel).filter((message) => message.seq > seq) ?? []
      if (unseen.length === 0) return undefined

      const heldOnlyPorts = { ...ports, channels: { after: async () => unseen } }
      return bestEffort(
        readVisible(c.get('session')?.identity, channel, seq, heldOnlyPorts),
        'they need a role in the channel',
      )
    }
    // Check access before opening the stream, while we can still send an error response.
    const { log } = await readChanges(Number.MAX_SAFE_INTEGER)

    // Turn off nginx's response buffering, which would delay events until the buffer is full.
    c.header('x-accel-buffering', 'no')
    return streamSSE(c, async (stream) => {
      let seq = after
      let wake = () => {}
      const stopListening = ports.channels.listen(log, () => wake())
      const stopListeningForRemovals = ports.listenForRemovals?.(() => wake())
      stream.onAbort(() => wake())
      // Tell the browser to reconnect after 1 s if the stream breaks.
      await stream.write('retry: 1000\n\n')

      while (!stream.aborted) {
        // Create the promise before reading, so that we don't miss a change that happens during the read.
        const wakeUp = new Promise<void>((resolve) => {
          wake = resolve
        })
        // An `ApiFault` means that the user has lost access. Treat any other error as a Redis outage.
        const changed = await readChanges(seq).catch(async (error: unknown) =>
          error instanceof ApiFault ? ('ended' as const) : readHeld(seq),
        )
        if (changed === 'ended') break
        // The user has gained or lost their role in the channel. The other log has other numbers, so start again.
        if (changed !== undefined && changed.log !== log) break
        for (const id of changed?.withdrawn ?? []) await stream.writeSSE({ event: 'withdrawn', data: id })
        for (const message of changed?.messages ?? []) {
          await stream.writeSSE({ id: String(message.seq), event: 'message', data: JSON.stringify(message) })
        }

        // If we found changes, read again right away. Otherwise sleep until the channel changes or the timer fires.
        const mayHaveMore = changed !== undefined && changed.seq > seq
        seq = changed?.seq ?? seq
        if (mayHaveMore) continue

        const timer = setTimeout(wake, changed ? heartbeatMs : retryMs)
        await wakeUp
        clearTimeout(timer)
        if (!stream.aborted) await stream.write(heartbeat)
      }
      stopListening()
      stopListeningForRemovals?.()
    })
  })
}
