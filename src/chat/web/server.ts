/**
 * Assembles the web chat, Quorum's own alternative to Slack and Discord, as a Hono app.
 *
 * The order of the middleware matters. Every request is first checked for its `Host` and `Origin`, and then, unless it
 * is a GET, for its size. With sign-in, the API also needs a session; the page's files and the sign-in pages do not.
 * The routes for the simulated lab, real clusters and the course exist only if their ports are given.
 */
import { type Context, Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import { isOurHost, isOurOrigin } from '../http/origin.ts'
import { ApiFault, type FaultPorts, respondWithError } from './api-fault.ts'
import { type ClassroomPorts, classroomRoutes } from './classroom.ts'
import { type ClusterPorts, clusterRoute } from './clusters.ts'
import { type Admit, joinPages } from './join.ts'
import { type LabPorts, labRoutes } from './lab.ts'
import { type MessagePorts, messageRoutes } from './messages.ts'
import { type ClusterKind, type CourseKind, contentSecurityPolicy, pageAssets } from './page/assets.ts'
import { requireSession, type SessionEnv, type SessionPorts } from './session.ts'
import { signInPages } from './sign-in.ts'
import { streamRoute } from './stream.ts'

interface CoursePorts {
  /** Only where the course is on. */
  classroom?: ClassroomPorts
  /** Only in `quorum class`. */
  admit?: Admit
}

export type WebPorts = CoursePorts &
  MessagePorts &
  Parameters<typeof streamRoute>[1] &
  SessionPorts &
  LabPorts &
  ClusterPorts &
  FaultPorts

const maxBodyBytes = 64 * 1024

/** The web chat: its page, its JSON API and its event stream. */
export function webChat(ports: WebPorts): Hono<SessionEnv> {
  const { signIn, publicUrl, classroom } = ports
  const app = new Hono<SessionEnv>()
  app.onError((error, c) => respondWithError(error, c, ports))
  app.notFound((c) => respondWithError(new ApiFault('not-found'), c, ports))

  app.use((c, next) => refuseOtherSites(c, publicUrl, next))
  // Looking for a body builds a whole `Request`, which costs more than the rest of a GET. No route reads the body of one.
  const limitBody = bodyLimit({ maxSize: maxBodyBytes, onError: refuseLargeBody })
  app.use((c, next) => (c.req.method === 'GET' ? next() : limitBody(c, next)))
  if (signIn === 'link') requireSignIn(app, ports)

  app.get('/api/me', (c) => c.json({ signIn, ...c.get('session') }))
  messageRoutes(app, ports)
  streamRoute(app, ports)
  labRoutes(app, ports)
  clusterRoute(app, ports)
  if (classroom) classroomRoutes(app, classroom)

  servePage(app, ports)
  return app
}

function refuseLargeBody(): never {
  throw new ApiFault('too-large')
}

/** Adds the pages on which people sign in, and closes the API to everybody without a session. */
function requireSignIn(app: Hono<SessionEnv>, ports: WebPorts): void {
  const { sessions, publicUrl, admit } = ports
  if (sessions) app.route('/', signInPages(sessions, publicUrl))
  if (sessions && admit) app.route('/', joinPages(admit, sessions, publicUrl))

  app.use('/api/*', async (c, next) => {
    await requireSession(c, ports)
    await next()
  })
}

function servePage(app: Hono<SessionEnv>, ports: WebPorts): void {
  const assets = pageAssets({
    signIn: ports.signIn,
    cluster: chooseClusterKind(ports),
    course: chooseCourseKind(ports),
  })

  for (const [path, { body, type }] of assets) {
    const headers = { 'content-type': type, 'content-security-policy': contentSecurityPolicy }
    app.get(path, (c) => c.body(new Uint8Array(body), 200, headers))
  }
}

function chooseClusterKind({ labControl, listClusters }: LabPorts & ClusterPorts): ClusterKind {
  if (labControl !== undefined) return 'lab'
  return listClusters ? 'real' : 'none'
}

function chooseCourseKind({ classroom, admit }: CoursePorts): CourseKind {
  if (admit) return 'class'
  return classroom ? 'on' : 'off'
}

/** Refuses requests that the page of another site makes a browser send, also by pointing its own name here (DNS rebinding). */
async function refuseOtherSites(c: Context, publicUrl: string | undefined, next: () => Promise<void>): Promise<void> {
  const host = c.req.header('host') ?? ''
  if (!isOurHost(host, publicUrl)) throw new ApiFault('wrong-host', { name: host.replace(/:\d+$/, '') || '-' })

  const origin = c.req.header('origin')
  if (origin !== undefined && !isOurOrigin(origin, host, publicUrl)) throw new ApiFault('wrong-origin')

  c.header('x-content-type-options', 'nosniff')
  c.header('referrer-policy', 'no-referrer')
  c.header('cache-control', 'no-store')
  await next()
}
