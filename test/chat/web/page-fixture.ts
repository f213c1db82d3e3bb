/**
 * A fake backend for browser tests of the web chat's page, plus sample data to show in it.
 *
 * It serves the real page, but there is no bot behind it. The test adds messages with `say` and `edit`, which reach the
 * page as server-sent events, and checks what the page sent in `posted`.
 */
import type { AddressInfo } from 'node:net'
import { type ServerType, serve } from '@hono/node-server'
import { type Context, Hono } from 'hono'
import { type SSEStreamingApi, streamSSE } from 'hono/streaming'
import { type HistoryPorts, readHistory } from '../../../src/chat/web/history.ts'
import { contentSecurityPolicy, pageAssets } from '../../../src/chat/web/page/assets.ts'
import type { ApiError, ChatMessage, Completion, Lab, ListedChannel } from '../../../src/chat/web/page/wire.ts'
import { withPlainTimes } from '../../../src/chat/web/plain-times.ts'
import { requests } from '../../../src/chat/web/requests.ts'
import { linksOf } from '../../../src/core/cards/message-links.ts'
import type { Message, StoredMessage } from '../../../src/core/message.ts'
import { tableOf } from '../../../src/core/table.ts'
import { openWebChat } from '../../fixtures/web-chat.ts'

/** A POST request that the page has made. */
interface Posted {
  path: string
  body: unknown
  language: string | undefined
}

export class PageFixture {
  url = ''
  readonly posted: Posted[] = []
  /** The sequence number after which each event stream that the page opened began. */
  readonly resumedFrom: number[] = []
  /** The ID of each message that was sent to the page, as often as it was sent. */
  readonly sentIds: string[] = []
  /** The state of the simulated cluster that `/api/lab` returns. If `undefined`, that route responds with 404. */
  lab: Lab | undefined = demoLab()
  completions: Completion[] = []
  /** How many times the page has requested `/api/lab`. */
  labLooks = 0
  /** Set this to make the next POST fail with this error instead of returning 202. */
  refusal: { status: 400 | 401 | 403; error: ApiError } | undefined

  private readonly server: ServerType
  private readonly messages = new Map<string, StoredMessage>()
  private readonly streams = new Set<{ channel: string; stream: SSEStreamingApi }>()
  private seq = 0
  private messageCount = 0
  private lastPostedMs = 0
  /** Requests for messages wait for this promise, which is pending between `pause` and `resume`. */
  private gate = Promise.resolve()
  private openGate = () => {}
  private streamStatus: 200 | 503 = 200

  private constructor(app: Hono, listening: () => void) {
    this.server = serve({ fetch: app.fetch, hostname: '127.0.0.1', port: 0 }, listening)
  }

  static async start(options: Parameters<typeof pageAssets>[0] = {}): Promise<PageFixture> {
    const app = new Hono()
    const fixture = await new Promise<PageFixture>((resolve) => {
      const instance: PageFixture = new PageFixture(app, () => resolve(instance))
    })
    fixture.mountPage(app, options)
    fixture.mountApi(app)
    fixture.url = `http://127.0.0.1:${(fixture.server.address() as AddressInfo).port}`
    return fixture
  }

  async close(): Promise<void> {
    this.openGate()
    await this.dropStreams()
    await new Promise((closed) => {
      this.server.close(closed)
      if ('closeAllConnections' in this.server) this.server.closeAllConnections()
    })
  }

  get streamsOpen(): number {
    return this.streams.size
  }

  /** Adds a message, optionally as a reply in a `thread`, and returns its ID. */
  say(
    { thread, ...message }: Message & { thread?: string },
    from: { author?: string; channel?: string; id?: string } = {},
  ): string {
    const id = from.id ?? `m${++this.messageCount}`
    this.lastPostedMs = Math.max(Date.now(), this.lastPostedMs + 1)
    this.list({
      id,
      seq: 0,
      channel: from.channel ?? 'general',
      author: from.author ?? 'quorum',
      message,
      revision: 0,
      at: new Date(this.lastPostedMs).toISOString(),
      ...(thread ? { threadId: thread } : {}),
    })
    return id
  }

  /** Replaces a message's content, as its next revision. */
  edit(id: string, message: Message): void {
    const existing = this.messages.get(id)
    if (!existing) throw new Error(`no message ${id}`)
    this.list({ ...existing, message })
  }

  /** Disconnects all event streams, and makes requests for messages wait until `resume` is called. */
  async pause(): Promise<void> {
    this.gate = new Promise((open) => {
      this.openGate = open
    })
    await this.dropStreams()
  }

  resume(): void {
    this.openGate()
    this.gate = Promise.resolve()
  }

  /** Forgets all messages and restarts the sequence numbers at 1, like a lab that has been restarted. */
  forgetMessages(): void {
    this.messages.clear()
    this.seq = 0
  }

  /** With 503, disconnects all event streams and rejects new ones. With 200, accepts them again. */
  async refuseStreams(status: 200 | 503): Promise<void> {
    this.streamStatus = status
    if (status !== 200) await this.dropStreams()
  }

  private async dropStreams(): Promise<void> {
    const dropped = [...this.streams]
    this.streams.clear()
    await Promise.all(dropped.map(({ stream }) => stream.close()))
  }

  /** Stores a message with the next sequence number and revision, and sends it to its channel's streams. */
  private list(entry: StoredMessage): void {
    const listed = withPlainTimes({ ...entry, seq: ++this.seq, revision: entry.revision + 1 })
    this.messages.set(listed.id, listed)
    for (const { channel, stream } of this.streams) if (channel === listed.channel) void this.send(stream, listed)
  }

  private send(stream: SSEStreamingApi, listed: ChatMessage): Promise<void> {
    this.sentIds.push(listed.id)
    return stream.writeSSE({ id: String(listed.seq), event: 'message', data: JSON.stringify(listed) })
  }

  /** Returns a channel's messages after a sequence number, in the order of posting. */
  private listAfter(channel: string, seq: number): StoredMessage[] {
    return [...this.messages.values()].filter((listed) => listed.channel === channel && listed.seq > seq)
  }

  /** Offers the messages to the real `readHistory`. */
  private readonly log: HistoryPorts['channels'] = {
    after: async (channel, seq) => this.listAfter(channel, seq).sort((a, b) => a.seq - b.seq),
    read: async (channel, ids) => this.listAfter(channel, 0).filter(({ id }) => ids.includes(id)),
    outline: async (channel) => {
      const newestFirst = this.listAfter(channel, 0).sort((a, b) => b.seq - a.seq)
      const links = new Map(newestFirst.map((listed) => [listed.id, linksOf(listed)]))
      return { seq: this.seq, links, recentIds: [...links.keys()] }
    },
    posted: async (channel, beforeMs = Infinity, count) => {
      const earlier = this.listAfter(channel, 0).filter(({ at }) => Date.parse(at) < beforeMs)
      const messages = earlier.slice(-count)
      return { messages, fromMs: earlier.length > count ? Date.parse(messages[0]!.at) : undefined }
    },
  }

  private channels(): ListedChannel[] {
    const newest = new Map([['general', '']])
    for (const { channel, at } of this.messages.values()) newest.set(channel, at ?? '')
    return [...newest].map(([name, at]) => ({ name, at }))
  }

  private mountPage(app: Hono, options: Parameters<typeof pageAssets>[0]): void {
    for (const [path, { body, type }] of pageAssets({ cluster: 'lab', ...options })) {
      const headers = { 'content-type': type, 'content-security-policy': contentSecurityPolicy }
      app.get(path, () => new Response(new Uint8Array(body), { headers }))
    }
  }

  private mountApi(app: Hono): void {
    app.get('/api/history', async (c) => {
      await this.gate
      const { channel, ...query } = requests.history.parse(c.req.query())
      const history = await readHistory(undefined, channel, query, { ...openWebChat, channels: this.log })
      this.sentIds.push(...history.messages.map(({ id }) => id))
      return c.json(history)
    })
    app.get('/api/channels', (c) => c.json({ channels: this.channels() }))
    app.get('/api/stream', (c) => this.stream(c))
    app.get('/api/me', (c) => c.json({ signIn: 'link', identity: 'web:ana' }))
    app.get('/api/complete', (c) => {
      const text = c.req.query('text') ?? ''
      return c.json({ items: this.completions.filter((item) => item.value.startsWith(text)) })
    })
    app.get('/api/lab', (c) => {
      this.labLooks++
      return this.lab ? c.json(this.lab) : c.json({ error: refused('no-lab') }, 404)
    })
    app.post('/api/messages', (c) => this.take(c))
    app.post('/api/form', (c) => c.json({}))
    app.post('/api/actions', (c) => this.take(c))
    app.post('/api/lab/*', (c) => this.take(c))
  }

  /** Records a POST. If it is a chat message, also adds it to the channel, as the real server would. */
  private async take(c: Context): Promise<Response> {
    const refusal = this.refusal
    this.refusal = undefined
    const body = await c.req.json<{ user: string; channel: string; text: string; thread?: string }>()
    this.posted.push({ path: c.req.path, body, language: c.req.header('accept-language') })
    if (refusal) return c.json({ error: refusal.error }, refusal.status)
    if (c.req.path !== '/api/messages') return c.json({}, 202)
    const thread = body.thread ? { thread: body.thread } : {}
    const from = { author: `web:${body.user}`, channel: body.channel }
    const id = this.say({ title: body.text, state: 'info', ...thread }, from)
    return c.json({ id }, 202)
  }

  private async stream(c: Context): Promise<Response> {
    await this.gate
    if (this.streamStatus !== 200) return c.json({ error: refused('later') }, this.streamStatus)
    const { channel, after } = requests.list.parse(c.req.query())
    this.resumedFrom.push(after)
    return streamSSE(c, async (stream) => {
      const open = { channel, stream }
      this.streams.add(open)
      const missed = this.listAfter(channel, after).sort((a, b) => a.seq - b.seq)
      for (const listed of missed) void this.send(stream, listed)
      await stream.write(': \n\n')
      // Keep the response open until the browser disconnects or we close the stream.
      await new Promise<void>((ended) => {
        stream.onAbort(ended)
        const close = stream.close.bind(stream)
        stream.close = async () => {
          ended()
          await close()
        }
      })
      this.streams.delete(open)
    })
  }
}

function refused(code: string): ApiError {
  return { code, says: 'Not here.', hint: '' }
}

/** HTML that would run a script if the page failed to escape it. */
export const hostile = '<img src=x onerror=alert(1)>'

export function demoLab(): Lab {
  const guest = (vmid: number, name: string, node: string, status = 'running', ha?: string) => ({
    sid: `vm:${vmid}`,
    vmid,
    name,
    type: 'qemu',
    node,
    status,
    ...(ha ? { ha } : {}),
  })
  const node = (name: string) => ({ name, power: 'on' as const, network: 'up' as const, online: true, votes: 1 })
  return {
    // This scenario has no tour.
    scenario: 'odd',
    startedAt: 0,
    clock: { now: '2025-11-22T14:03:22Z', speed: 1 },
    quorate: true,
    nodes: [node('pve1'), node('pve2'), node('pve3')],
    guests: [
      guest(100, 'web1', 'pve1', 'running', 'started'),
      guest(101, 'db1', 'pve1'),
      guest(102, 'Win11-contabilidad-azuay', 'pve2', 'stopped'),
      guest(110, 'mail', 'pve3', 'running', 'started'),
      { ...guest(9000, 'debian-12', 'pve3', 'stopped'), template: true },
    ],
    storages: [
      { storage: 'local', type: 'dir', shared: false },
      { storage: 'local-lvm', type: 'lvmthin', shared: false },
      { storage: 'Storage', type: 'lvm', shared: true },
      { storage: 'NASAccess', type: 'nfs', shared: true, nodes: ['pve1', 'pve2', 'pve3'] },
    ],
    tasks: [
      { upid: 'UPID:pve1:0000A1B2:0012C3D4:69219A00:qmigrate:100:root@pam:', status: 'running', percent: 42 },
      { upid: 'UPID:pve2:0000A1B3:0012C3D9:69219A01:vzdump:102:root@pam:', status: 'running', percent: 7.4 },
      { upid: 'UPID:pve2:0000A1B0:0012C3D0:69219900:qmstart:101:root@pam:', status: 'stopped' },
    ],
  }
}

/** A sample of every kind of message that the page can show. */
export const samples = {
  queued: { title: 'Create vm web1', state: 'queued', text: 'Position 2 of 3', job: '42' },
  running: {
    title: 'Create vm web1',
    state: 'running',
    progress: { step: 3, of: 6, percent: 42, label: 'copying the disk' },
    log: [
      'create full clone of drive scsi0',
      'transferred 12.6 GiB of 32.0 GiB (39.38%)',
      'transferred 13.4 GiB (42%)',
    ],
    actions: [
      { id: 'log', label: 'Log' },
      { id: 'cancel', label: 'Cancel', style: 'danger' },
    ],
    job: '42',
  },
  done: {
    title: 'web1 (100) runs on pve1',
    state: 'ok',
    fields: [
      { name: 'Cores', value: '2' },
      { name: 'Memory', value: '4 GiB' },
      { name: 'Disk', value: '`Storage:vm-100-disk-0`, 32 GiB' },
    ],
    job: '42',
  },
  confirm: {
    title: 'Shut down host pve1?',
    state: 'waiting',
    text: 'Quorum stays: 2 of 3 votes. web1 moves to pve2, db1 stays down, since it is not under HA.',
    actions: [
      { id: 'confirm', label: 'Shut down pve1', style: 'danger' },
      { id: 'cancel', label: 'Keep it running' },
    ],
  },
  form: {
    title: 'New virtual machine',
    state: 'waiting',
    form: {
      id: 'f1',
      fields: [
        { name: 'name', label: 'Name', type: 'text', required: true },
        { name: 'cores', label: 'Cores', type: 'number', required: true, value: '1' },
        { name: 'password', label: 'Password', type: 'secret', required: false },
        { name: 'start', label: 'Start it afterwards', type: 'boolean', required: false, value: 'true' },
        {
          name: 'node',
          label: 'Node',
          type: 'select',
          required: true,
          options: [
            { value: 'pve1', label: 'pve1, 12 GiB free' },
            { value: 'pve2', label: 'pve2, 30 GiB free' },
          ],
        },
      ],
    },
  },
  refusal: {
    title: 'web1 already runs on pve2',
    state: 'refused',
    error: {
      code: 'already-there',
      says: 'web1 already runs on pve2, so there is nothing to move.',
      hint: 'Choose another node: `vm migrate web1 to:pve3`',
      commands: ['vm migrate web1 to:pve3'],
      raw: '400 Parameter verification failed. target: target is local node.',
    },
  },
  table: {
    title: '60 guests',
    state: 'info',
    table: {
      columns: ['VMID', 'Name', 'Node', 'Status', 'Memory', 'CPU', 'Tags'],
      rows: Array.from({ length: 60 }, (_, row) => [
        String(100 + row),
        `machine-with-a-long-name-${row}`,
        `pve${(row % 3) + 1}`,
        row % 4 ? 'running' : 'stopped',
        `${(row % 8) + 1}.0 GiB`,
        `${(row * 7) % 100} %`,
        'production;accounting;backup-daily',
      ]),
    },
  },
  marked: {
    title: 'Two VMs',
    state: 'info',
    request: { by: 'ana', line: 'vm start db1' },
    fields: [
      { name: 'BIOS', value: 'SeaBIOS', weight: 'detail' },
      { name: 'CPU', value: '12 %', percent: 12 },
    ],
    table: tableOf(
      ['Name', 'Status', 'Job', 'Memory'],
      [
        [
          'web1',
          { text: 'running', tone: 'good' },
          { text: 'j-0123456789abcdef', short: 'j-0123' },
          { text: '96 %', percent: 96 },
        ],
        ['db1', { text: 'error', tone: 'bad' }, '', ''],
      ],
    ),
  },
  spanish: {
    title: 'El nodo pve1 no responde: se perdió un voto',
    state: 'warning',
    text: 'Quedan 2 de 3 votos. Una pérdida más y el clúster será de solo lectura.\nSiguiente paso: `/pve why vm:100`',
    event: { kind: 'node.lost', cluster: 'main', severity: 'critical', node: 'pve1', at: '2025-11-22T14:03:22Z' },
    incident: '7',
    incidentState: 'open',
    actions: [
      { id: 'ack', label: 'Me encargo', style: 'primary' },
      { id: 'note', label: 'Nota' },
      { id: 'resolve', label: 'Resolver' },
    ],
  },
  odd: {
    title: `🚀 ${hostile} עברית العربية`,
    state: 'failed',
    text: `${hostile}\nمرحبا بالعالم 100\nemoji 👩‍👩‍👧 & &amp; <b>not bold</b> \`<i>code</i>\``,
    fields: [{ name: hostile, value: hostile }],
    table: { columns: [hostile], rows: [[hostile]] },
    log: [hostile, 'a'.repeat(300)],
    progress: { step: 1, of: 2, percent: 50, label: hostile },
    actions: [{ id: 'retry', label: hostile }],
    image: { alt: hostile, url: 'https://elsewhere.invalid/x.png' },
    error: { code: 'x', says: hostile, hint: hostile, raw: hostile },
  },
  stale: {
    title: 'Cluster main',
    state: 'stale',
    text: 'Last seen at 14:03:22.',
    fields: [{ name: 'Votes', value: '3 of 3' }],
  },
} satisfies Record<string, Message>
