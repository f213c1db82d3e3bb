/**
 * Replays test/recordings/power/screen.jsonl.gz: its server's side to the client, and its client's side to the
 * simulator.
 */
import { once } from 'node:events'
import { Agent, request } from 'undici'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { RfbReader } from '../../../src/proxmox/calls/rfb.ts'
import { VncProxyReply } from '../../../src/proxmox/replies/screen.ts'
import { findTask } from '../../../src/simulator/system/tasks.ts'
import { type Recording, readRecordings } from '../../simulator/replay.ts'
import { StillLab } from '../../simulator/still-lab.ts'
import { until } from '../../until.ts'

interface Frame {
  what: string
  sendHex?: string
  recvHex?: string
  recvBytes?: number
}

type Line = Recording & { frames?: Frame[]; closedBy?: 'client' | 'server' }

const lines = readRecordings('power/screen.jsonl.gz') as Line[]
const caseOf = ({ name }: Line): string => name.split('.')[1]!
const conversations = lines.filter(({ frames = [] }) => frames.length > 0)

test('the client can read every answer to vncproxy', () => {
  const answers = lines.filter(({ path, status }) => path.endsWith('/vncproxy') && status === 200)
  expect(answers.length).toBeGreaterThan(10)
  for (const { body } of answers) VncProxyReply.parse((body as { data: unknown }).data)
})

test.each(conversations.map((line) => [caseOf(line), line.frames!] as const))('the client in %s', (name, frames) => {
  const sent: string[] = []
  const reader = new RfbReader('PASSWORD', (bytes) => sent.push(bytes.toString('hex')))
  const received = frames.map(({ recvHex = '', recvBytes }) =>
    recvBytes ? Buffer.alloc(recvBytes) : Buffer.from(recvHex, 'hex'),
  )
  const read = () => reader.push(Buffer.concat(received))
  if (name === 'wrong-password') return expect(read).toThrow(expect.objectContaining({ reason: 'password-refused' }))

  expect(read()).toMatchObject({ width: name === 'vga-serial0' ? 744 : 720, height: 400 })
  // Quorum always shares the console and follows changes of size, which some recorded clients did not.
  const ownChoices: Record<string, string> = { ClientInit: '01', SetEncodings: '0200000200000000ffffff21' }
  const recorded = frames.flatMap(({ what, sendHex }) => (sendHex ? [ownChoices[what] ?? sendHex] : []))
  expect(sent).toEqual(recorded.slice(0, 7))
})

async function startRecordedSite(): Promise<{ lab: StillLab; secrets: Record<string, string> }> {
  const lab = await StillLab.start()
  onTestFinished(() => lab.close())

  const vms = [
    { vmid: 101, name: 'web1' },
    { vmid: 103, node: 'pve2' },
    { vmid: 110, name: 's110' },
    { vmid: 111, vga: 'serial0', serial0: 'socket' },
    { vmid: 112, vga: 'none' },
    { vmid: 113 },
  ]
  for (const { node = 'pve1', ...settings } of vms) {
    await lab.run('POST', `/nodes/${node}/qemu`, settings)
    if (settings.vmid !== 113) await lab.run('POST', `/nodes/${node}/qemu/${settings.vmid}/status/start`)
  }
  lab.place('pve2').node.processes.get(103)!.isOpeningDisk = true

  await lab.call('POST', '/access/roles', { roleid: 'Console', privs: 'VM.Console' })
  await lab.call('POST', '/access/users', { userid: 'screen@pve' })
  await lab.call('PUT', '/access/acl', { path: '/vms', roles: 'Console', users: 'screen@pve' })
  const { data } = await lab.call('POST', '/access/users/screen@pve/token/console', { privsep: 0 })

  const secrets = {
    'screen@pve!console': (data as { value: string }).value,
    'quorum@pve!read': lab.sim.readToken.secret,
  }
  return { lab, secrets }
}

interface OpenConsole {
  port: string
  ticket: string
  password: string
  upid: string
  viewer?: { socket: WebSocket; closedBy: Line['closedBy'] }
}

function answerChallenge(password: string, challenge: Buffer): Buffer {
  const sent: Buffer[] = []
  new RfbReader(password, (bytes) => sent.push(bytes)).push(
    Buffer.concat([Buffer.from('RFB 003.008\n\x01\x02'), challenge]),
  )
  return sent.at(-1)!
}

/** The challenge is random, so only its answer is not sent as recorded. */
async function replayFrames(socket: WebSocket, messages: Buffer[], line: Line, password: string): Promise<void> {
  let offset = 0
  let lastField = Buffer.alloc(0)

  for (const { what, sendHex, recvHex = '', recvBytes = recvHex.length / 2 } of line.frames!) {
    if (sendHex !== undefined) {
      const needsAnswer = what === 'response' && caseOf(line) !== 'wrong-password'
      socket.send(needsAnswer ? answerChallenge(password, lastField) : Buffer.from(sendHex, 'hex'))
      continue
    }

    while (messages.reduce((sum, { length }) => sum + length, 0) < offset + recvBytes) await once(socket, 'message')
    lastField = Buffer.concat(messages).subarray(offset, offset + recvBytes)
    offset += recvBytes
    if (what !== 'challenge' && what !== 'pixels')
      expect(lastField.toString('hex'), `${line.name}: ${what}`).toBe(recvHex)
  }
  expect(Buffer.concat(messages).length, line.name).toBe(offset)
}

test('the simulator answers every recorded call, socket and task log alike', async () => {
  const { lab, secrets } = await startRecordedSite()
  const { ca } = lab.sim
  const dispatcher = new Agent({ connect: { ca }, pipelining: 0 })
  const consoles = new Map<string, OpenConsole>()

  // The ten seconds of a ticket are real time.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldAdvanceTime: true })
  onTestFinished(() => void vi.useRealTimers())

  function address({ node, path, auth }: Line): { url: string; headers: Record<string, string> } {
    // The recorded acting token lacked VM.Console, as the simulator's reading token does.
    const token = auth.includes('screen@pve') ? 'screen@pve!console' : 'quorum@pve!read'
    const endpoint = lab.sim.endpoints[lab.cluster.nodes.indexOf(lab.place(node).node)]
    return { url: `${endpoint}/api2/json${path}`, headers: { authorization: `PVEAPIToken=${token}=${secrets[token]}` } }
  }

  async function replayCall(line: Line): Promise<void> {
    const { url, headers } = address(line)
    headers['content-type'] = 'application/x-www-form-urlencoded'
    const form = String(new URLSearchParams(line.params as Record<string, string>))
    const { statusCode, body } = await request(url, { method: line.method as 'PUT', headers, body: form, dispatcher })
    const answer = JSON.parse((await body.text()) || 'null')

    expect(statusCode, line.name).toBe(line.status)
    if (!answer?.data) return expect(answer, line.name).toEqual(line.body)

    expect(Object.keys(answer.data).sort(), line.name).toEqual(Object.keys((line.body as { data: object }).data).sort())
    expect(answer.data.ticket.startsWith(`${answer.data.password}:PVEVNC:`)).toBe(true)
    consoles.set(caseOf(line), answer.data)
  }

  async function replaySocket(line: Line, open: OpenConsole): Promise<void> {
    if (caseOf(line) === 'late') await vi.advanceTimersByTimeAsync(10_000)

    const { url, headers } = address(line)
    const query = new URLSearchParams({ port: open.port, vncticket: open.ticket })
    const socket = new WebSocket(`${url}?${query}`, 'binary', { headers, ca })
    const messages: Buffer[] = []
    let status: number | null | undefined
    socket.on('message', (data: Buffer) => messages.push(data))
    socket.on('open', () => (status = 101))
    socket.on('unexpected-response', (_, response) => (status = response.statusCode))
    socket.on('error', () => (status ??= null))

    await until(async () => status !== undefined || (await lab.pass(1)), line.name)
    expect(status, line.name).toBe(line.status)
    if (status !== 101) return

    await replayFrames(socket, messages, line, open.password)
    open.viewer = { socket, closedBy: line.closedBy }
  }

  async function replayEnd(line: Line, { viewer, upid }: OpenConsole): Promise<void> {
    if (!viewer) await vi.advanceTimersByTimeAsync(10_000)
    else if (viewer.closedBy === 'server') await until(() => viewer.socket.readyState === WebSocket.CLOSED, line.name)
    else {
      expect(viewer.socket.readyState, line.name).toBe(WebSocket.OPEN)
      viewer.socket.close()
    }

    const task = findTask(lab.place(line.node).node, upid)!
    await until(() => task.endtime, line.name)
    expect(task.lines, line.name).toEqual((line.body as { data: { t: string }[] }).data.map(({ t }) => t))
  }

  for (const line of lines) {
    const open = consoles.get(caseOf(line))!
    if (line.name === 'screen.paused.state') await lab.run('POST', '/nodes/pve1/qemu/110/status/suspend')
    else if (line.name === 'screen.after-keys.state') await lab.run('POST', '/nodes/pve1/qemu/110/status/resume')
    else if (/\/(?:vncproxy|sendkey)$/.test(line.path)) await replayCall(line)
    else if (line.frames) await replaySocket(line, open)
    else if (line.name.endsWith('.task-log')) await replayEnd(line, open)
  }
  expect(consoles.size).toBe(18)
})
