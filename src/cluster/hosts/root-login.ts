/**
 * Logs in as root@pam, for the calls that Proxmox doesn't allow with any API token, such as joining a cluster or wiping
 * a disk.
 *
 * The password either comes from the configuration, or the user who requested the job enters it outside the chat. An
 * entered password is never stored, so a job that resumes after a crash asks for it again.
 */
import { UserError } from '../../core/errors.ts'
import { hasFailed } from '../../core/evidence/task-exit.ts'
import { interpolate } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Values } from '../../core/placeholders.ts'
import type { ProxmoxRootPort, Strings } from '../../core/ports.ts'
import type { Secret } from '../../core/secret.ts'
import type { StepRunner } from '../../core/step-runner.ts'
import type { ProxmoxWriter } from '../../proxmox/port.ts'

type LoginTarget = Parameters<ProxmoxRootPort['open']>[0]
export type RootClient = ReturnType<ProxmoxRootPort['open']>
type RootLogins = Pick<ProxmoxRootPort, 'open' | 'password'>

/** The part of a worker's context that `readRootPassword` uses. */
interface Context {
  root: RootLogins
  strings: Strings
  step: Pick<StepRunner, 'askForSecret'>
}

/**
 * Creates root logins for a cluster's own nodes that only work with a password that the user enters. As they use no
 * configured password, they don't need a worker started with `--root`. They connect with the same addresses and
 * certificates as the cluster's API token.
 */
export const createLoginsByEnteredPassword = (proxmox: ProxmoxWriter): RootLogins => ({
  password: () => undefined,
  open({ host }, enteredPassword) {
    if (!enteredPassword) throw new Error(`nobody has entered root's password of ${host}`)
    return proxmox.openAsRoot(host, enteredPassword)
  },
})

/** Returns the host's configured root password or, if there is none, asks the user to enter it. */
export async function readRootPassword(
  { root, strings, step }: Context,
  stepName: string,
  place: LoginTarget,
): Promise<Secret> {
  const label = interpolate(strings.hosts.rootPassword, { host: place.host })
  return root.password(place) ?? step.askForSecret(stepName, { purpose: 'root-password', label })
}

/**
 * Logs in as root@pam right away, so that a wrong password or a wrong cluster is reported before anything is changed.
 * The caller must close the returned client.
 * @param errorValues values for the error messages: `host` is the host that joins or leaves, and `member` is the node
 *   that it joins
 * @throws UserError `root-password`, `entered-root-password`, `root-second-factor`, `second-factor-in-job` or
 *   `root-other-host`
 */
export async function logInAsRoot(
  root: RootLogins,
  place: LoginTarget,
  password: Secret,
  errorValues: Values = {},
): Promise<RootClient> {
  const client = root.open(place, password)
  try {
    const result = await client.logIn()
    if (result === 'in') return client

    const values = { host: place.host, member: place.host, ...errorValues, place: place.host }
    if (result === 'wrong-password') {
      const wasEntered = root.password(place) === undefined
      throw new UserError(wasEntered ? 'entered-root-password' : 'root-password', values)
    }

    // The account has a second factor. The usual advice is to run the plan's shell command by hand, but for a join that
    // command would log in through the API too, so a join gets different advice.
    const isJoin = errorValues.member !== undefined
    throw new UserError(isJoin ? 'root-second-factor' : 'second-factor-in-job', values)
  } catch (error) {
    await client.close()
    throw error
  }
}

/** Returns a Proxmox task's error, or `undefined` if it's still running, has succeeded or can't be read. */
export async function readFailure(client: Pick<RootClient, 'task'>, upid: string): Promise<string | undefined> {
  const task = await bestEffort(client.task(upid, { wait: 'probe' }), 'callers prove success by the cluster itself')
  return task && hasFailed(task) ? task.exit : undefined
}
