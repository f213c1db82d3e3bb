import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { RELEASES } from '../../../src/simulator/model/model.ts'
import { visibleText } from '../../card-text.ts'
import { until } from '../../fixtures/test-installation.ts'
import type { Listed } from '../../fixtures/web-chat.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { Caller } from '../../simulator/calls.ts'
import { actualDowntime, DrillWorld, errorBeyondUncertainty, hasAction, secondsOf } from './world.ts'

const wholeRunTest = test.runIf(isWholeRun)

let world: DrillWorld
let pager: Server
/** The requests that the pager got. */
const paged: { event_action: string; payload?: { summary: string } }[] = []

beforeAll(async () => {
  pager = createServer((request, response) => {
    let body = ''
    request.on('data', (part) => {
      body += part
    })
    request.on('end', () => {
      paged.push(JSON.parse(body))
      response.writeHead(202).end()
    })
  })
  await new Promise<void>((resolve) => pager.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(pager.address() as AddressInfo).port}`
  world = await DrillWorld.start({ oncall: { pager: { url, key: 'routing' } } })
  const { installation, more } = world
  ;[world.chat] = await Promise.all([installation.bot('drills', more), installation.localWorker('drills', more)])
})
afterAll(async () => {
  await world?.close()
  pager.close()
})
beforeEach(async () => {
  paged.length = 0
  await world.waitUntilHealthy()
  await world.removeGuest(106)
  world.installation.sim.cluster.clock.setSpeed(50)
})

/** All that incidents have said, their cards and the lines in their threads. */
const incidentMessages = async () =>
  (await world.chat.messages('ops')).map(({ message }) => message).filter(({ incident }) => incident !== undefined)

const setPower = (node: string, power: 'on' | 'off') =>
  fetch(`${world.installation.sim.control}/api/lab/nodes/${node}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ power }),
  })
const calls = () => new Caller(world.installation.sim)

wholeRunTest(
  'a node that is shut down: its guest restarts on the predicted node, fails back, and its downtime is right',
  async () => {
    await world.startGuestWithoutHa(106, 'db')
    const refused = await world.answerTo('drill run pve1 kind:shutdown', ({ state }) => state === 'refused')
    expect(refused.error?.says).toContain('db (vm:106)')
    const moments = world.trackGuest()
    // The outage is measured on a slower clock, so that a busy machine's delays are not taken for downtime.
    const { clock } = world.installation.sim.cluster
    clock.setSpeed(8)
    const card = await world.orderDrill('drill run pve1 kind:shutdown accept:db')
    await until(() => world.node('pve1').power === 'stopping', 'the shutdown')
    const second = await world.answerTo(
      'drill run pve2 expect:nothing --explain',
      ({ state }) => state === 'refused',
      'operator',
      'es',
    )
    expect(second.error?.says).toContain('Otro trabajo de Quorum está en ejecución')
    await until(() => moments.length >= 3 && clock.now() > moments[2]!.at + 30, 'half a minute on pve2', 100_000)
    clock.setSpeed(50)
    const { message } = await world.endOf(card)
    expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok' })
    const report = await world.answerTo(
      'drill report',
      ({ title }) => /^Drill passed: node pve1 shut down, Win11 (?:started|answers again); downtime /.test(title),
      'viewer',
    )
    const row = (name: string) => report.table!.rows.find(([guest]) => guest?.startsWith(name))!
    expect(row('Win11')).toEqual([
      'Win11 (vm:100)',
      'restarts on pve2',
      'pve2 ✅',
      expect.stringMatching(/± \d+ s\); no answer for /),
    ])
    // On the simulated clock, half a second of a busy machine is 4 s.
    expect(errorBeyondUncertainty(row('Win11')[3]!.split(';')[0]!, moments), row('Win11')[3]).toBeLessThanOrEqual(5)
    // The probe is asked every 2 s of the simulated clock, and services in the VM need 3 s to start.
    const users = secondsOf(row('Win11')[3]!.split(';')[1]!)
    expect(Math.abs(users - actualDowntime(moments))).toBeLessThanOrEqual(25)
    expect(moments.map(({ node }) => node)).toEqual(['pve1', undefined, 'pve2', 'pve1'])
    // The VM without HA was started again. Its probe never answered, so it measured nothing.
    expect(world.node('pve1').processes.has(106)).toBe(true)
    expect(row('db')[3]).toContain('its probe did not answer before the drill either')
    for (const kind of ['drill.started', 'drill.ended']) {
      await world.chat.card(({ event }) => event?.kind === kind, kind, 'ops')
    }
    expect(message.title).toMatch(/^Drill passed/)
    expect((await world.thread(card)).filter(({ title }) => title.startsWith('Drill passed'))).toEqual([])
    expect(report.files?.map(({ name }) => name)).toEqual([
      expect.stringMatching(/^j-.*\.md$/),
      expect.stringMatching(/^j-.*\.json$/),
    ])
  },
)

test('Cancel on the card aborts a drill: the node is restored, and the card says what could not be undone', async () => {
  const card = await world.orderDrill('drill run pve1 kind:shutdown')
  const pve1 = world.node('pve1')
  await until(() => pve1.power === 'stopping', 'the shutdown')
  await world.chat.click('operator', card, 'cancel')
  const { message } = await world.endOf(card)
  expect(message).toMatchObject({ state: 'warning', title: expect.stringContaining('stopped') })
  expect(visibleText(message)).toContain('aborted by operator')
  expect(visibleText(message)).toContain('This could not be undone: pve1 went down, and with it Win11 (vm:100)')
  expect(pve1.power).toBe('on')
  const history = await world.answerTo('drill history', ({ title }) => title.endsWith(', the newest stopped'))
  expect(history.table!.rows.map(([node, result, , , , kind]) => [node, result, kind])).toEqual([
    ['pve1', 'stopped', 'graceful shutdown'],
    ...inWholeRun(['pve1', 'passed', 'graceful shutdown']),
  ])
  const nothing = await world.answerTo('drill abort', ({ state }) => state === 'refused')
  expect(nothing.error?.says).toBe('No drill is running in main.')
})

wholeRunTest('a reboot under the policy "conditional" moves nothing, so it needs expect:nothing', async () => {
  const refused = await world.answerTo(
    'drill run pve1 kind:reboot',
    ({ state }) => state === 'refused',
    'operator',
    'es',
  )
  expect(refused.error?.says).toContain('HA no movería nada')
  const moments = world.trackGuest()
  const card = await world.orderDrill('drill run pve1 kind:reboot expect:nothing')
  const { message } = await world.endOf(card)
  expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok' })
  expect(moments.map(({ node }) => node)).toEqual(['pve1', undefined, 'pve1'])
  // The VM waited for its node, which has recorded when it was stopped and started.
  const report = await world.answerTo(
    'drill report',
    ({ title }) => /^Drill passed: node pve1 rebooted/.test(title),
    'viewer',
  )
  const down = report.table!.rows[0]![3]!.split(';')[0]!
  expect(errorBeyondUncertainty(down, moments), down).toBe(0)
})

wholeRunTest(
  'under the policy "migrate" guests leave live and come back; another node wakes the node by Wake-on-LAN',
  async () => {
    const options = await calls().call('PUT', '/cluster/options', { ha: 'shutdown_policy=migrate' })
    expect(options.status).toBe(200)
    const moments = world.trackGuest()
    const card = await world.orderDrill('drill run pve1 kind:migrate')
    const { message } = await world.endOf(card)
    expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok' })
    expect(moments.some(({ node }) => node === undefined)).toBe(false)
    expect(moments.map(({ node }) => node)).toEqual(['pve1', 'pve2', 'pve1'])
    await calls().call('PUT', '/cluster/options', { delete: 'ha' })
    const woken = await world.orderDrill('drill run pve2 expect:nothing')
    const end = await world.endOf(woken)
    expect(end.message, JSON.stringify(end.message)).toMatchObject({ state: 'ok' })
    expect(world.node('pve2').power).toBe('on')
  },
)

test('a network cut: the node resets itself, its guest starts elsewhere, and nobody is paged', async () => {
  const card = await world.orderDrill('drill run pve1 kind:network')
  const pve1 = world.node('pve1')
  await until(() => pve1.network === 'cut', 'the cut')

  // HA still calls the guest started, and the slower clock keeps that state on the card for long enough.
  const { clock } = world.installation.sim.cluster
  clock.setSpeed(5)
  await world.chat.card(
    (shown, { id }) => id === card && visibleText(shown).includes('(pve1 is offline)'),
    'the state',
    'ops',
  )
  clock.setSpeed(50)

  const { message } = await world.endOf(card)
  expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok' })
  expect([pve1.network, pve1.power]).toEqual(['up', 'on'])
  const trail = await world.answerTo(
    `audit list job:${message.job} most:50`,
    ({ table }) => table !== undefined,
    'admin',
  )
  expect(visibleText(trail)).toMatch(/network pve1 off.*network pve1 on|network pve1 on.*network pve1 off/s)
  expect(visibleText(trail)).not.toContain('power pve1 on')
  // The events of the drill appear in its thread, each once.
  const kinds = ['drill.started', 'node.lost', 'node.fencing', 'guest.recovered', 'node.back', 'drill.ended']
  const isEnd = ({ event }: Message, { threadId }: Listed) => threadId === card && event?.kind === 'drill.ended'
  await world.chat.card(isEnd, 'the end of the drill', 'ops')
  const seen = (await world.thread(card)).flatMap(({ event }) => event?.kind ?? [])
  for (const kind of kinds)
    expect(
      seen.filter((one) => one === kind),
      kind,
    ).toHaveLength(1)
  expect(await incidentMessages()).toEqual([])
  expect(paged).toEqual([])
})

test('a real power loss right after a drill pages, and the drill changes no earlier incident', async () => {
  const called = (action: string) => paged.filter(({ event_action }) => event_action === action).length
  await setPower('pve1', 'off')
  await until(() => called('trigger') === 1, 'the pager')
  await setPower('pve1', 'on')
  // The thread of the incident ends with this line and with the verdict on the node, in either order.
  const isEnd = ({ title }: Message) => title === 'Notified the pager that it is resolved'
  const { message: earlier } = await world.chat.card(isEnd, 'the end of the incident', 'ops')
  await world.waitUntilHealthy()
  const ofEarlier = async () => (await incidentMessages()).filter(({ incident }) => incident === earlier.incident)
  await until(async () => (await ofEarlier()).some(({ title }) => title.startsWith('pve1 went down')), 'the verdict')
  const before = await ofEarlier()

  const card = await world.orderDrill('drill run pve1 kind:power')
  const { message } = await world.endOf(card)
  await setPower('pve1', 'off')
  await until(() => called('trigger') === 2, 'the pager again')
  await setPower('pve1', 'on')
  expect(message, JSON.stringify(message)).toMatchObject({ state: 'ok' })
  expect(await ofEarlier()).toEqual(before)
  const news = (await incidentMessages()).filter(({ incident }) => incident !== earlier.incident)
  expect(news[0]).toMatchObject({ event: { kind: 'node.lost', node: 'pve1', severity: 'critical' } })
  const report = await world.answerTo(`drill report ${message.job}`, ({ table }) => table !== undefined)
  expect(report.fields).toContainEqual({ name: 'Incidents that were not predicted', value: 'none', weight: 'detail' })
  // While it is open, other problems of pve1 would belong to it.
  await until(() => called('resolve') === 2, 'the end of the second incident')
})

test('a storage cut: guests with a disk there hang but stay started, HA moves nothing, and they continue', async () => {
  await world.startGuestWithoutHa(106, 'db')
  const pve1 = world.node('pve1')
  const storage = () => world.installation.sim.cluster.shared.get('lvm:vg_array')!
  const runs = pve1.processes.get(100)!.pid
  const moments = world.trackGuest()
  const card = await world.orderDrill('drill run pve1 kind:storage storage:storage')
  await until(() => storage().lostBy?.has('pve1') === true, 'the cut')
  const { clock } = world.installation.sim.cluster
  clock.setSpeed(1)
  const why = await world.answerTo('why Win11', ({ state }) => state === 'failed', 'viewer')
  expect(why.text).toContain('scsi0 is on storage Storage, which pve1 cannot reach')
  clock.setSpeed(50)
  const { message } = await world.endOf(card)
  expect(message, JSON.stringify(message)).toMatchObject({
    state: 'ok',
    title: expect.stringMatching(/^Drill passed: node pve1 lost storage Storage, no answer for \d+ (?:s|min)/),
  })
  expect(storage().lostBy?.size).toBe(0)
  expect([pve1.processes.get(100)!.pid, moments.length]).toEqual([runs, 1])
  const report = await world.answerTo(
    'drill report',
    ({ title }) => /^Drill passed: node pve1 lost storage Storage/.test(title),
    'viewer',
  )
  const [still, own] = [...report.table!.rows].sort()
  expect(still).toEqual([
    'Win11 (vm:100)',
    'hangs on pve1, but is shown as running',
    'pve1 ✅',
    expect.stringMatching(/^no answer for /),
  ])
  // The storage is cut off for 90 s. At this speed snapshots and probes are some seconds late.
  expect(Math.abs(secondsOf(still![3]!.replace('no answer for ', '')) - 100)).toBeLessThanOrEqual(60)
  // The other VM has a local disk, and a probe that did not answer before either.
  expect(own!.slice(0, 3)).toEqual([
    'db (vm:106)',
    'keeps running',
    'pve1 not moved; without a probe it is unknown whether it hung',
  ])
  expect(report.text).toContain('HA watches nodes and processes, not storages')
  expect(report.log?.join('\n')).toMatch(/Storage @ pve1 inactive(.|\n)*Storage @ pve1 active/)
})

wholeRunTest('an aborted storage cut connects the storage at once, and says what could not be undone', async () => {
  const card = await world.orderDrill('drill run pve1 kind:storage storage:Storage', 'es')
  const storage = world.installation.sim.cluster.shared.get('lvm:vg_array')!
  await until(() => storage.lostBy?.has('pve1') === true, 'the cut')
  await world.chat.click('operator', card, 'cancel')
  const { message } = await world.endOf(card)
  expect(message).toMatchObject({ state: 'warning', title: expect.stringContaining('detenido') })
  expect(visibleText(message)).toContain('abortado por operator')
  expect(visibleText(message)).toMatch(/Esto no se pudo deshacer: hasta \d+ s sin acceso a Storage: Win11 \(vm:100\)/)
  expect(storage.lostBy?.size).toBe(0)
  expect(paged.map(({ payload }) => payload?.summary)).toEqual([])
})

test('a storage cut that is impossible or would show nothing is refused with the reason', async () => {
  const refused = async (line: string, language?: string) =>
    (await world.answerTo(line, ({ state }) => state === 'refused', 'operator', language)).error!
  const closed = (storage: string, node = 'pve1', language?: string) =>
    refused(`drill run ${node} kind:storage storage:${storage}`, language)
  expect((await closed('local-lvm')).says).toContain('This storage is local to its node')
  expect((await closed('NASAccess')).says).toContain('No running guest on pve1 has a disk on it')
  expect((await closed('Storage', 'pve2', 'es')).says).toContain(
    'Ningún guest en ejecución en pve2 tiene un disco en él',
  )
  expect(await closed('Storge')).toMatchObject({ code: 'no-storage-near', says: expect.stringContaining('Storage') })
  const wrong = await refused('drill run pve1 kind:power storage:Storage')
  expect([wrong.code, wrong.hint]).toEqual(['storage-of-kind', 'drill plan pve1 kind:storage storage:Storage'])
  const box = world.installation.sim.cluster.shared.get('lvm:vg_array')!
  box.lostBy = new Set(['pve1'])
  expect((await closed('Storage')).says).toContain('pve1 cannot reach this storage')
  delete box.lostBy
  const plan = await world.answerTo('drill plan pve1 kind:storage storage:Storage', ({ table }) => table !== undefined)
  expect(plan).toMatchObject({ state: 'warning', title: 'Drill on Storage @ pve1 (storage cut): ready to run' })
  expect(plan.text).toContain('drill run pve1 kind:storage storage:Storage')
  const form = await world.answerTo('drill run pve1 kind:storage', (message) => message.form !== undefined)
  expect(form.form!.fields.find(({ name }) => name === 'storage')).toMatchObject({ required: true })
})

test('when another node fails the drill stops and restores, and that node pages as usual', async () => {
  const [pve1, pve3] = [world.node('pve1'), world.node('pve3')]
  const card = await world.orderDrill('drill run pve1 kind:power')
  await until(() => pve1.power === 'off', 'the power loss')
  await setPower('pve3', 'off')
  await until(() => paged.some(({ payload }) => /pve3|quorum/i.test(payload?.summary ?? '')), 'the pager')
  const { message } = await world.endOf(card)
  expect(message).toMatchObject({ state: 'warning', title: expect.stringContaining('stopped') })
  expect(visibleText(message)).toMatch(/the cluster lost quorum|another node is offline: pve3/)
  expect(pve1.power).toBe('on')
  const plan = await world.answerTo('drill run pve1 kind:power', ({ state }) => state === 'refused', 'operator', 'es')
  expect(plan.error?.says).toContain('Sin pve1 el clúster no tiene quórum')
  await setPower('pve3', 'on')
  await until(() => pve3.power === 'on', 'pve3')
})

wholeRunTest('a drill follows the HA groups in the middle of the upgrade from 8 to 9', async () => {
  const pve2 = world.node('pve2')
  const { ha } = pve2.config
  pve2.olderRelease = RELEASES['8.4']
  ha.rules.clear()
  ha.groups.set('prod', { nodes: 'pve1:3,pve3:2,pve2:1' })
  ha.resources.get('vm:100')!.keys.group = 'prod'

  const moments = world.trackGuest()
  const { message } = await world.endOf(await world.orderDrill('drill run pve1 kind:shutdown'))
  expect(message.title, JSON.stringify(message)).toMatch(/^Drill passed/)
  expect(moments.map(({ node }) => node)).toEqual(['pve1', undefined, 'pve3', 'pve1'])
  expect([...ha.groups.keys()]).toEqual(['prod'])

  delete pve2.olderRelease
  ha.groups.set('prod', { nodes: 'pve1:3,pve2:2,pve3:1' })
  await world.advanceUntil(() => ha.groups.size === 0, 'the end of the upgrade')
})

wholeRunTest(
  'a node that never comes back: a person is asked again and again, and the report says what to do',
  async () => {
    const { clock } = world.installation.sim.cluster
    world.device.isDeaf = true
    const card = await world.orderDrill('drill run pve1 kind:power', 'es')
    const isAsked = (says: RegExp) =>
      world.chat.card(({ title }, { threadId }) => threadId === card && says.test(title), String(says), 'ops')
    await isAsked(/^Por favor enciende pve1$/)
    await clock.advance(700)
    await isAsked(/^pve1 lleva 10 minutos apagado: por favor enciéndelo$/)
    await clock.advance(7200)
    const { message } = await world.endOf(card)
    expect(message).toMatchObject({
      state: 'failed',
      error: { code: 'never-back', hint: expect.stringContaining('nodo encender pve1') },
    })
    const report = (await world.thread(card)).find((one) => one.table !== undefined)!
    expect(report.title).toMatch(/^Simulacro fallido: nodo pve1 sin energía, sigue fuera de línea$/)
    expect(visibleText(report)).toContain('pve1 no ha vuelto. Usa su botón de encendido')
    expect(report.table!.rows[0]![2]).toBe('pve2 ✅')
    expect(hasAction(message, 'log')).toBe(true)
    // It is down for longer than predicted, which opens an incident, and the report names that.
    await until(() => paged.some(({ payload }) => payload?.summary.includes('pve1')), 'the pager')
    const isLate = (message: Message) => visibleText(message).includes('It lasts longer than predicted.')
    const incident = (await incidentMessages()).findLast(isLate)
    expect(visibleText(report)).toContain(`${incident?.incident}: sin reconocer`)
    world.device.isDeaf = false
  },
)
