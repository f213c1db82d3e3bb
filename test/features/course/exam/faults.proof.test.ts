import { afterAll, beforeAll, expect, test } from 'vitest'
import { addDamage, isRepaired } from '../../../../src/features/course/exam/grading.ts'
import { inspectExamCluster } from '../../../../src/features/course/exam/inspect.ts'
import {
  describeExamFault,
  drawExamScenario,
  type ExamFault,
  type ExamScenario,
  type FaultKind,
  faultKinds,
  startingStateOf,
} from '../../../../src/features/course/exam/scenario.ts'
import { isWholeRun } from '../../../sample.ts'
import { Caller } from '../../../simulator/calls.ts'
import { until } from '../../../until.ts'
import { type CourseBot, startCourseBot } from '../classroom/course-bot.ts'
import { type Examinee, seatExaminee } from './examinee.ts'

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
})
afterAll(() => course.close())

/** Ceph gives up on a disk after ten minutes, and HA has long finished by then. */
const longWaitSeconds = 900

const freshAttempt = { seed: 0, hintCount: 0, wrongAnswerCount: 0, activeSeconds: 0 }

const combinations: FaultKind[][] = [
  ['lost-quorum', 'local-iso', 'ha-disabled'],
  ['lost-quorum', 'local-disk', 'full-storage'],
  ['cut-cable', 'frozen', 'strict-rule'],
  ['power-cut', 'crashed', 'leftover-lock'],
]

/** A regular run tries a fault alone only if no combination has it. */
const isTriedAlone = (kind: FaultKind): boolean => isWholeRun || !combinations.flat().includes(kind)

const nights: ExamScenario[] = [
  drawExamScenario(1, []),
  ...faultKinds.flatMap((kind, index) => (isTriedAlone(kind) ? drawExamScenario(index, [kind]) : [])),
  ...combinations.map((kinds) => drawExamScenario(7, kinds)),
]

const cases = nights.map((night, index) => ({
  night,
  user: `student${index}`,
  title: night.faults.map(({ kind }) => kind).join(' with ') || 'no fault',
}))

const inspect = ({ seat }: Examinee, night: ExamScenario) =>
  until(async () => {
    const inspection = await seat().use(({ student, services }) => inspectExamCluster(night, student, services))
    return inspection !== 'unreadable' && inspection
  }, 'the cluster to answer')

async function judge(student: Examinee, night: ExamScenario) {
  const { problems } = await inspect(student, night)
  const repaired = night.faults.filter((fault) => isRepaired(fault, night, problems))
  return { repaired: repaired.map(({ kind }) => kind), damage: addDamage(freshAttempt, night, problems) }
}

/** Types the repair that the result shows. */
async function repair(student: Examinee, fault: ExamFault): Promise<void> {
  const line = /`\/pve (.+?)`/.exec(describeExamFault(fault, 'repair', 'en'))![1]!
  const card = await student.order(line)
  if (fault.kind === 'full-storage') await student.order(`storage delete ${/\S+qemu-900\S+/.exec(card)}`)
}

test.for(cases)('$title: the cluster stays as it is until the repairs', async ({ night, user }) => {
  const student = await seatExaminee(course, user, 'en')
  await student.seat().use((lab) => lab.student.cluster.reset(startingStateOf(night)))
  expect(await judge(student, night)).toEqual({ repaired: [], damage: [] })
  // Nothing changes by itself, so a student who hands in must not be told to wait.
  expect(await inspect(student, night)).toMatchObject({ isSettling: false })

  await student.seat().use(({ sim }) => sim.cluster.clock.advance(longWaitSeconds))
  expect(await judge(student, night)).toEqual({ repaired: [], damage: [] })

  await student.say('learn speed 50')
  for (const [index, fault] of night.faults.toReversed().entries()) {
    await repair(student, fault)
    await until(async () => (await judge(student, night)).repaired.includes(fault.kind), `${fault.kind} to be repaired`)

    const { repaired, damage } = await judge(student, night)
    expect(repaired).toHaveLength(index + 1)
    expect(damage).toEqual([])
  }
  await student.leave()
})

test('the lock of a migration that begins during the inspection is no damage', async () => {
  const night = drawExamScenario(1, [])
  const { vmid } = night.services.find(({ isCritical }) => !isCritical)!
  const student = await seatExaminee(course, 'migrating', 'en')
  await student.seat().use((lab) => lab.student.cluster.reset(startingStateOf(night)))

  const sim = await student.seat().use((lab) => lab.sim)
  const { clock, nodes } = sim.cluster
  const source = nodes.find(({ processes }) => processes.has(vmid))!
  const target = nodes.find((node) => node !== source)!.name
  const readLock = () => source.config.guests.get(vmid)!.lock
  clock.setSpeed(0)
  sim.cluster.intercept = async ({ path }, carryOut) => {
    if (path.endsWith(`/${vmid}/config`)) {
      delete sim.cluster.intercept
      const params = { target, online: 1, 'with-local-disks': 1 }
      const task = await new Caller(sim).begin('POST', `/nodes/${source.name}/qemu/${vmid}/migrate`, params)
      while (readLock() === undefined && task.endtime === undefined) await clock.advance(0.5)
    }
    return carryOut()
  }

  expect(await judge(student, night)).toEqual({ repaired: [], damage: [] })
  expect(readLock()).toBe('migrate')
  await student.leave()
})
