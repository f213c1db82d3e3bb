/**
 * Defines the API routes for the built-in Proxmox course, in which each student has their own simulated cluster.
 *
 * The student routes return the state of that cluster, cut or restore a node's power or network, and set the speed of
 * the simulated clock. The teacher routes return the progress, grades and chats of the whole class, and each of them
 * first checks that the user is a teacher.
 */
import type { Context, Hono } from 'hono'
import { z } from 'zod'
import { type Language, pickLanguage } from '../../core/language.ts'
import type { ListedMessage } from '../../core/message.ts'
import { ApiFault, webLocales } from './api-fault.ts'
import type { CourseState, Gradebook, Invitation, Member, Roster } from './page/wire.ts'
import { withPlainTimes } from './plain-times.ts'
import { readBody, readQuery, requests } from './requests.ts'
import type { SessionEnv } from './session.ts'

export interface ClassroomPorts {
  /** The URL and PIN with which students join. Only set when the server was started with `quorum class`. */
  invitation?: Invitation
  member(identity: string): Promise<Member>
  /** Returns the student's cluster, in the same format as `GET /api/lab`, and their current lesson. */
  lab(identity: string, language: Language): Promise<{ course: CourseState }>
  cluster(identity: string): Promise<{
    nodes(): { name: string }[]
    change(change: { kind: `${'cut' | 'restore'}-${'power' | 'network'}`; node: string }): Promise<void>
    setSpeed(speed: number): void
  }>
  roster(language: Language): Roster
  gradebook(language: Language): Gradebook
  /** Returns the messages in a student's course chat that changed after sequence number `seq`, without buttons. */
  chat(student: string, seq: number): Promise<ListedMessage[]>
}

const userQuery = requests.message.pick({ user: true })
const chatQuery = requests.list.pick({ after: true }).extend({ student: z.string().min(1).max(100) })
const nodeChange = z.union([
  z.object({ power: z.enum(['on', 'off']) }).transform(({ power }) => power),
  z.object({ network: z.enum(['up', 'cut']) }).transform(({ network }) => network),
])
const changeKinds = { off: 'cut-power', on: 'restore-power', cut: 'cut-network', up: 'restore-network' } as const
/** The speed is capped because a faster clock would take CPU time away from the rest of the class. */
const clockChange = z.object({ speed: z.number().min(1).max(50) })

const readIdentity = (c: Context<SessionEnv>): string => readQuery(c, userQuery).user
const chooseLanguage = (c: Context): Language => pickLanguage(...webLocales(c)) ?? 'en'

/** Registers the course routes. The student routes take no student parameter, and always apply to the current user. */
export function classroomRoutes(app: Hono<SessionEnv>, classroom: ClassroomPorts): void {
  app.get('/api/classroom', async (c) => c.json(await classroom.member(readIdentity(c))))
  app.get('/api/classroom/lab', async (c) => c.json(await classroom.lab(readIdentity(c), chooseLanguage(c))))

  app.post('/api/classroom/lab/nodes/:node', async (c) => {
    const node = c.req.param('node')
    const kind = changeKinds[await readBody(c, nodeChange)]

    const cluster = await classroom.cluster(readIdentity(c))
    if (!cluster.nodes().some(({ name }) => name === node)) throw new ApiFault('not-found')
    await cluster.change({ kind, node })
    return c.json({})
  })

  app.post('/api/classroom/lab/clock', async (c) => {
    const { speed } = await readBody(c, clockChange)
    const cluster = await classroom.cluster(readIdentity(c))
    cluster.setSpeed(speed)
    return c.json({})
  })

  registerTeacherRoutes(app, classroom)
}

function registerTeacherRoutes(app: Hono<SessionEnv>, classroom: ClassroomPorts): void {
  async function requireTeacher(c: Context<SessionEnv>): Promise<void> {
    if (!(await classroom.member(readIdentity(c))).isTeacher) throw new ApiFault('not-a-teacher')
  }

  app.get('/api/classroom/students', async (c) => {
    await requireTeacher(c)
    return c.json({ ...classroom.roster(chooseLanguage(c)), invitation: classroom.invitation })
  })

  app.get('/api/classroom/grades', async (c) => {
    await requireTeacher(c)
    return c.json(classroom.gradebook(chooseLanguage(c)))
  })

  app.get('/api/classroom/chat', async (c) => {
    await requireTeacher(c)
    const { student, after } = readQuery(c, chatQuery)
    const messages = await classroom.chat(student, after)
    return c.json({ messages: messages.map(withPlainTimes) })
  })
}
