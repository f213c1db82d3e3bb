import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createVm, startVm } from '../../../../src/features/course/starting-steps.ts'
import { addGuest } from '../../../../src/simulator/odd/add-guest.ts'
import { type RunningSim, startSim } from '../../../../src/simulator/sim.ts'
import { until } from '../../../until.ts'
import { asRealCluster, type CourseBot, startCourseBot } from './course-bot.ts'

let real: RunningSim
let course: CourseBot
let ana: ReturnType<CourseBot['student']>
let luis: typeof ana
let admin: typeof ana
const classroom = { students: ['web:admin', 'web:ana', 'web:luis', 'web:eva'], teachers: [], size: 3 }

const text = (value: unknown) => JSON.stringify(value)
const powerOf = async (student: typeof ana) => (await student.sim()).cluster.nodes.map(({ power }) => power)

beforeAll(async () => {
  real = await startSim({ port: 0, seed: 1 })
  real.cluster.nodes[0]!.config.guests.get(9000)!.keys.name = 'payroll'
  course = await startCourseBot({ clusters: asRealCluster(real), channels: [{ post: ['web:general'] }], classroom })
  ana = course.student('ana', 'es')
  luis = course.student('luis')
  admin = course.student('admin', 'en', 'general')
})
afterAll(async () => {
  await course.close()
  await real.close()
})

test('learn start in a channel opens the course in private, and the channel stays real', async () => {
  expect((await admin.say('learn start')).message.title).toBe('Your course is in #learn.admin')
  const studying = course.student('admin')
  await studying.card(({ message }) => message.title.startsWith('Lesson 1'))
  expect(text(await admin.say('vm show 9000'))).toContain('payroll')
  expect(text(await studying.say('vm show 9000'))).toContain('debian-12-template')
  expect(text(await admin.get('channels'))).not.toContain('learn.')
})

test('ten tabs that start at once get one cluster', async () => {
  const cards = await Promise.all(Array.from({ length: 10 }, () => ana.say('learn start')))
  expect(cards.map(({ message }) => message.title.slice(0, 9))).toEqual(Array(10).fill('Lección 1'))
  expect(await readdir(join(course.testRedis.folder, 'practice'))).toHaveLength(2)
})

test('strangers, students who have not begun and one student too many are told why', async () => {
  expect((await course.student('guest').say('learn start')).message.error?.code).toBe('not-a-student')
  expect((await luis.say('vm list')).message.error?.commands).toEqual(['/pve learn start'])
  await luis.say('learn start')
  expect((await course.student('eva').say('learn start')).message.title).toContain('room for 3 students')
  expect((await luis.say('class progress')).message.error?.code).toBe('not-a-teacher')
})

test('a student deletes without a second person, and reaches nothing but their own cluster', async () => {
  await ana.post('classroom/lab/clock', { speed: 50 })
  const question = await ana.say('vm delete 9000')
  expect((await luis.post('actions', { messageId: question.id, actionId: 'confirm' })).status).toBe(403)
  expect((await ana.click(question, 'confirm')).message.state).toBe('ok')
  const hasTemplate = ({ cluster }: RunningSim) => cluster.nodes[0]!.config.guests.has(9000)
  expect([await ana.sim(), await luis.sim(), real].map(hasTemplate)).toEqual([false, true, true])
  expect((await ana.say('vm list cluster:main')).message.error?.code).toBe('unknown-cluster')
  expect((await ana.say('doctor')).message.state).toBe('refused')
  expect((await ana.say('page admin')).message.error?.code).toBe('no-colleagues')
  expect((await course.student('ana', 'es', 'general').say('vm list')).message.state).toBe('refused')
  for (const line of ['job list', 'audit export']) {
    expect(text(await ana.say(line))).toMatch(/\b9000\b/)
    for (const other of [luis, admin]) expect(text(await other.say(line))).not.toMatch(/\b9000\b/)
  }
})

test('a student sees the screen of their own VM', async () => {
  addGuest((await ana.sim()).cluster, { vmid: 700, name: 'mine', node: 'pve1', state: 'running', keys: {} })
  expect((await ana.say('vm screen 700')).message.image?.url).toMatch(/^data:image\/png/)
})

test('a job that needs a password gets that of the simulated server', async () => {
  const question = await ana.say('storage add smb type:cifs server:172.16.1.20 share:backups username:ana')
  await ana.click(question, 'confirm')
  await ana.card(({ message }) => message.title.startsWith('Quorum escribió por ti'))
  expect(text(await ana.cards())).not.toContain('secret set')
})

test('the teacher cuts a node for all; each student alone gets the incident, in their language', async () => {
  await luis.post('classroom/lab/clock', { speed: 50 })
  await course.student('admin').say('idioma es')
  await course.student('admin').post('classroom/lab/clock', { speed: 50 })
  const cut = await admin.click(await admin.say('class cut pve1'), 'confirm')
  expect(cut.message.fields?.[0]).toEqual({ name: 'Practice clusters', value: '3' })
  const incident = await ana.card(({ message }) => message.actions && message.title.includes('pve1 fuera de línea'))
  await luis.card(({ message }) => message.title.includes('pve1 offline'))
  await course.student('admin').card(({ message }) => message.title.includes('pve1 fuera de línea'))
  await ana.click(incident, 'ack')
  await ana.card(({ id, message }) => id === incident.id && !message.actions?.some((action) => action.id === 'ack'))
  expect(text(await admin.say('incident list'))).not.toContain('pve1')
  expect((await admin.cards()).filter(({ message }) => message.incident)).toEqual([])
  expect(real.cluster.nodes[0]!.power).toBe('on')
})

test('a student who has cut every node resets, which ends the incident and leaves nothing stored', async () => {
  for (const node of ['pve2', 'pve3']) await ana.post(`classroom/lab/nodes/${node}`, { power: 'off' })
  expect((await ana.say('vm list')).message.error).toBeDefined()
  const { clusterId } = course.bot().registry!.seatOf('web:ana')!.record
  expect((await ana.say('learn reset')).message.state).toBe('ok')
  expect(await powerOf(ana)).toEqual(['on', 'on', 'on'])
  expect(await powerOf(luis)).toEqual(['off', 'on', 'on'])
  expect(text(await ana.say('vm show 9000'))).toContain('debian-12-template')
  await until(
    async () => !(await ana.cards()).some(({ message }) => message.incident && message.actions),
    'no incident',
  )
  expect(await course.testRedis.connection().keys(`*${clusterId}*`)).toEqual([])
  expect(await readdir(join(course.testRedis.folder, 'practice'))).not.toContain(clusterId)
})

test('a file of the replaced cluster that cannot be deleted does not keep the new one from starting', async () => {
  const seat = course.bot().registry!.seatOf('web:ana')!
  const savedCluster = join(course.testRedis.folder, 'students', `${seat.record.clusterId}.cluster`)

  const reset = seat.use(async (lab) => {
    // A folder in the file's place cannot be deleted as a file, not even by root.
    await rm(savedCluster, { force: true })
    await mkdir(savedCluster)
    await lab.student.cluster.reset(seat.record.startingState)
  })

  await expect(reset).resolves.toBeUndefined()
  expect(text(await ana.say('vm show 9000'))).toContain('debian-12-template')
})

test('a student whose lesson cannot be prepared is told so and gets a plain cluster', async () => {
  const refusedStep = { kind: 'call', method: 'POST', path: '/nodes/pve1/qemu/4711/status/start', params: {} } as const
  const steps = [{ kind: 'cut-power', node: 'pve3' } as const, refusedStep]
  const seat = course.bot().registry!.seatOf('web:ana')!

  await seat.use((lab) => lab.student.cluster.reset({ scenario: 'empty', steps }))

  await ana.card(({ message }) => message.title === 'No se pudo preparar el clúster de esta lección')
  expect(await powerOf(ana)).toEqual(['on', 'on', 'on'])
  expect(text(await ana.say('vm show 9000'))).toContain('debian-12-template')
})

test('progress, clusters and a running job survive a restart; a damaged cluster begins its lesson again', async () => {
  await luis.say('learn hint')
  const { cluster } = await luis.sim()
  cluster.clock.setSpeed(0.01)
  const job = await luis.type('vm create name:kept disk:8G node:pve2')
  await until(() => cluster.nodes[1]!.tasks.some(({ endtime }) => !endtime), 'the task')
  const { clusterId } = course.bot().registry!.seatOf('web:ana')!.record
  await course.restart({}, () =>
    writeFile(join(course.testRedis.folder, 'students', `${clusterId}.cluster`), 'cut off'),
  )
  expect(await powerOf(luis)).toEqual(['off', 'on', 'on'])
  expect((await luis.sim()).cluster.clock.now()).toBeGreaterThan(cluster.clock.now())
  await luis.card(({ id, message }) => id === job && message.state === 'ok')
  const { table } = (await admin.say('class progress')).message
  expect(table!.rows.map((row) => [row[0], row[4]])).toEqual([
    ['admin', '0'],
    ['ana', '0'],
    ['luis', '1'],
  ])
  expect(text(await ana.say('vm show 9000'))).toContain('debian-12-template')
  await ana.card(({ message }) => message.title === 'No se pudo leer tu clúster guardado')
})

test("a student's stored jobs and incidents are migrated when their cluster comes back", async () => {
  const redis = course.testRedis.connection()
  const prefix = `quorum-student-${course.bot().registry!.seatOf('web:luis')!.record.clusterId}`
  // Format 4 had no list of the clusters with incidents, and a student's data had no format mark.
  await course.restart({}, async () => {
    await redis.del(`${prefix}:format`, `${prefix}:incidents:clusters`)
    await redis.sadd(`${prefix}:incidents:live:stored`, 'i-1')
  })

  expect(text(await luis.say('job list'))).toContain('kept')
  expect(await redis.smembers(`${prefix}:incidents:clusters`)).toContain('stored')
  expect(text(await luis.say('audit list'))).not.toMatch(/migra/i)
})

test('an unused cluster stops and comes back with the next line, also with a second bot process', async () => {
  const before = await luis.sim()
  await course.bot().registry!.maintain(Date.now() + 31 * 60_000)
  const second = await course.startSecondBot()
  const cards = await Promise.all([1, 2, 3, 4].map(() => luis.say('vm list')))
  expect(second.registry!.isOpen).toBe(false)
  await second.close()
  for (const card of cards) expect(text(card)).toContain('kept')
  expect((await luis.sim()) === before).toBe(false)
})

test('the history begins after the starting state, and survives the stop of an unused cluster', async () => {
  const registry = course.bot().registry!
  const seat = registry.seatOf('web:luis')!
  const readHistory = () => seat.use((lab) => lab.student.cluster.history())
  const web1 = { vmid: 100, name: 'web1' }
  const steps = [createVm(web1, 'pve3'), startVm(web1, 'pve3')]

  await seat.use((lab) => lab.student.cluster.reset({ scenario: 'cluster', steps }))
  expect(await readHistory()).toEqual([])

  await seat.use((lab) => lab.student.cluster.change({ kind: 'cut-power', node: 'pve3' }))
  await registry.maintain(Date.now() + 31 * 60_000)
  expect(await readHistory()).toEqual([{ kind: 'guest-lost-with-node', vmid: web1.vmid, node: 'pve3' }])
})

test('removing a student frees the place', async () => {
  expect((await admin.click(await admin.say('class remove Luis'), 'confirm')).message.state).toBe('ok')
  expect((await course.student('eva').say('learn start')).message.title).toContain('Lesson 1')
})

test('with the course switched off, its channel and its buttons do not turn real', async () => {
  const studying = course.student('admin')
  const question = await studying.say('node shutdown pve3')
  await course.restart({ classroom: undefined })
  expect((await studying.say('vm delete 9000')).message.error?.code).toBe('course-off')
  expect((await studying.click(question, 'confirm')).message.error?.code).toBe('course-off')
  expect((await admin.say('learn start')).message.error?.code).toBe('course-off')
})
