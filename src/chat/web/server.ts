/**
 * Builds the Hono app for the web chat, Quorum's built-in alternative to Slack and Discord.
 *
 * The middleware order matters. We first check every request's `Host` and `Origin` headers, and then its body size
 * unless it is a GET. If sign-in is enabled, the API also requires a session, but the static files and sign-in pages
 * don't. The routes for the simulated lab, real clusters and the course are only registered if their dependencies
 * ("ports") are provided.
 */
import { type Context, Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import { isOurHost, isOurOrigin } from '../http/origin.ts'
import { ApiFault, type FaultPorts, respondWithError } from './api-fault.ts'
import { type ClassroomPorts, classroomRoutes } from './classroom.ts'
import { type ClusterPorts, clusterRoute } from './clusters.ts'
import { type FormPorts, formRoute } from './form.ts'
import { type Admit, joinPages } from './join.ts'
import { type LabPorts, labRoutes } from './lab.ts'
import { type MessagePorts, messageRoutes } from './messages.ts'
import { type ClusterKind, type CourseKind, contentSecurityPolicy, pageAssets } from './page/assets.ts'
import { requireSession, type SessionEnv, type SessionPorts } from './session.ts'
import { signInPages } from './sign-in.ts'
import { streamRoute } from './stream.ts'

interface CoursePorts {
  /** Only set if the built-in Proxmox course is enabled. */
  classroom?: ClassroomPorts
  /** Decides who may join the class. Only set when the server was started with `quorum class`. */
  admit?: Admit
}

export type WebPorts = CoursePorts &
  MessagePorts &
  FormPorts &
  Parameters<typeof streamRoute>[1] &
  SessionPorts &
  LabPorts &
  ClusterPorts &
  FaultPorts

const maxBodyBytes = 64 * 1024

/** Creates the app that serves the web chat's page, JSON API and event stream. */
export function webChat(ports: WebPorts): Hono<SessionEnv> {
  const { signIn, publicUrl, classroom } = ports
  const app = new Hono<SessionEnv>()
  app.onError((error, c) => respondWithError(error, c, ports))
  app.notFound((c) => respondWithError(new ApiFault('not-found'), c, ports))

  app.use((c, next) => rejectCrossSiteRequests(c, publicUrl, next))
  // Skip the size check for GET requests, whose body no route reads. Checking for a body constructs a full `Request`
  // object, which costs more than the rest of a GET.
  const limitBody = bodyLimit({ maxSize: maxBodyBytes, onError: rejectLargeBody })
  app.use((c, next) => (c.req.method === 'GET' ? next() : limitBody(c, next)))
  if (signIn === 'link') requireSignIn(app, ports)

  app.get('/api/me', (c) => c.json({ signIn, ...c.get('session') }))
  messageRoutes(app, ports)
  formRoute(app, ports)
  streamRoute(app, ports)
  labRoutes(app, ports)
  clusterRoute(app, ports)
  if (classroom) classroomRoutes(app, classroom)

  servePage(app, ports)
  return app
}

function rejectLargeBody(): never {
  throw new ApiFault('too-large')
}

/** Registers the sign-in pages, and a middleware that rejects API requests without a session. */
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

/**
 * Rejects requests that a browser sends on behalf of another site, and sets security headers on all others. The `Host`
 * check prevents DNS rebinding, in which the other site points its own domain name at this server.
 */
async function rejectCrossSiteRequests(
  c: Context,
  publicUrl: string | undefined,
  next: () => Promise<void>,
): Promise<void> {
  const host = c.req.header('host') ?? ''
  if (!isOurHost(host, publicUrl)) throw new ApiFault('wrong-host', { name: host.replace(/:\d+$/, '') || '-' })

  const origin = c.req.header('origin')
  if (origin !== undefined && !isOurOrigin(origin, host, publicUrl)) throw new ApiFault('wrong-origin')

  c.header('x-content-type-options', 'nosniff')
  c.header('referrer-policy', 'no-referrer')
  c.header('cache-control', 'no-store')
  await next()
}
