/**
 * Simulates the programs that run in a node's terminal: the system upgrade, the Ceph installer and a minimal shell.
 *
 * Proxmox has no API call for installing updates or Ceph. Its web interface opens a terminal and runs apt there, so a
 * client has to read the output and answer the prompts. This file prints that output, and can also imitate a package
 * that fails, asks about a configuration file or would remove `proxmox-ve`.
 *
 * Nothing is really executed, and the shell only knows a fixed list of commands. The output of a run without faults is
 * recorded in `test/recordings/operations/term.jsonl.gz`.
 */
import { installCeph } from '../ceph/install.ts'
import { isRunning, type NodeContext } from '../model/model.ts'
import { endAbandonedDpkg, type UpdatedPackage, unconfiguredPackages } from '../model/packages.ts'
import { refreshErrors, replaceCephRepository } from '../model/repositories.ts'
import { startTask } from '../system/tasks.ts'

export interface Console extends NodeContext {
  print(text: string): void
  /** Rejects if the client has disconnected. A program that reads no more input keeps running until it finishes. */
  readLine(): Promise<string>
}

const CONFIGURE_SECONDS = 5
const APT_PID = 1452

/** Runs Proxmox's upgrade program, which calls `apt-get dist-upgrade` and then opens a shell. */
export async function runUpgrade(tty: Console): Promise<void> {
  tty.print('Starting system upgrade: apt-get dist-upgrade\n')
  await distUpgrade(tty)

  const remainingCount = tty.node.updates?.length ?? 0
  if (remainingCount === 0) tty.print('\nYour System is up-to-date\n\n')
  else tty.print(`\nSystem not fully up to date (found ${remainingCount} new packages)\n\n`)

  tty.print('starting shell\n')
  await runShell(tty)
}

const CEPH_RELEASES: Record<string, string> = {
  pacific: '16.2 Pacific',
  quincy: '17.2 Quincy',
  reef: '18.2 Reef',
  squid: '19.2 Squid',
  tentacle: '20.2 Tentacle',
}

const DEFAULT_CEPH_RELEASES = { '7.2': 'pacific', '8.4': 'quincy', '9.2': 'tentacle' }

/** Runs `pveceph install` with the given command-line options. */
export async function runCephInstall(tty: Console, options: readonly string[]): Promise<void> {
  const release = options.find((option) => option in CEPH_RELEASES) ?? DEFAULT_CEPH_RELEASES[tty.sim.pve.version]
  const repository = options.includes('--repository') ? options[options.indexOf('--repository') + 1] : 'enterprise'
  if (tty.sim.pve.version !== '7.2' && repository !== 'manual') {
    replaceCephRepository(tty.node, `ceph-${release}-${repository}`)
  }

  // The real program prints the errors from refreshing the package list, and continues anyway.
  tty.print('update available package list\n')
  for (const line of refreshErrors(tty.sim, tty.node)) if (line.startsWith('E: ')) tty.print(`${line}\n`)
  tty.print('start installation\n')
  // The numbers in these errors are raw wait statuses, which are apt's exit code times 256.
  if (checkLock(tty) !== 0) return tty.print('apt failed during ceph installation (25600)\n')

  tty.print('The following NEW packages will be installed:\n')
  tty.print('  ceph ceph-base ceph-common ceph-fuse ceph-mds ceph-volume gdisk nvme-cli\n')
  if (!(await confirm(tty, '0 upgraded, 8 newly installed, 0 to remove'))) {
    return tty.print('apt failed during ceph installation (256)\n')
  }

  await simulateWork(tty, CONFIGURE_SECONDS)
  installCeph(tty.node, release)
  tty.print(
    `\ninstalled Ceph ${CEPH_RELEASES[release]} successfully!\n\nreloading API to load new Ceph RADOS library...\n`,
  )
}

/** Runs a shell that supports `;`, `&&`, `$?` and the commands that are needed to update a node. */
export async function runShell(tty: Console): Promise<void> {
  for (;;) {
    // Like bash, precede the prompt with the escape sequence that turns on bracketed paste.
    tty.print(`\u001b[?2004hroot@${tty.node.name}:~# `)
    const line = await tty.readLine()
    if (line === 'exit') return tty.print('logout\n')

    let exitCode = 0
    // Split at `; `, except inside `while …; do …; done`, which `runCommand` matches as a whole.
    for (const commandChain of line.split(/; (?!do |done)/)) {
      for (const command of commandChain.split(' && ')) {
        exitCode = await runCommand(tty, command.replace('$?', String(exitCode)))
        if (exitCode !== 0) break
      }
    }
  }
}

/** Runs one of the known commands, and returns its exit code. */
async function runCommand(tty: Console, command: string): Promise<number> {
  const { sim, node } = tty
  if (command.startsWith('echo ')) return exitWith(tty, 0, command.slice('echo '.length))

  switch (command) {
    case 'apt-get dist-upgrade':
    case 'apt-get -f dist-upgrade':
      return distUpgrade(tty)
    case 'pkill -x dpkg':
      endAbandonedDpkg(node)
      return 0
    case 'while pidof -q apt-get; do sleep 1; done':
      while (node.isAptRunning) await simulateWork(tty, 1)
      return 0
    case 'apt-get -f install':
    case 'dpkg --configure -a':
      return checkLock(tty) || configurePackages(tty)
    case 'LC_ALL=C apt-get -qq check':
      return checkLock(tty)
    case 'dpkg --audit':
      for (const { name } of unconfiguredPackages(node)) {
        tty.print(`The following packages are only half configured:\n ${name}\n`)
      }
      return 0
    case `pvesh create /nodes/${node.name}/apt/update`:
      startTask(sim, node, { type: 'aptupdate', user: 'root@pam' }, (task) => task.log('starting apt-get update'))
      return 0
    default:
      return exitWith(tty, 127, `-bash: ${command}: command not found`)
  }
}

function exitWith(tty: Console, exitCode: number, line: string): number {
  tty.print(`${line}\n`)
  return exitCode
}

/**
 * Checks apt's lock and returns an exit code: 0 if it is free, or 100 (after printing an error) if another apt holds
 * it.
 */
function checkLock(tty: Console): number {
  if (!tty.node.isAptRunning) return 0
  tty.print(`E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process ${APT_PID} (apt-get)\n`)
  const error =
    'E: Unable to acquire the dpkg frontend lock (/var/lib/dpkg/lock-frontend), is another process using it?'
  return exitWith(tty, 100, error)
}

async function confirm(tty: Console, summary: string): Promise<boolean> {
  tty.print(`${summary} and 0 not upgraded.\nDo you want to continue? [Y/n] `)
  const isConfirmed = /^y?$/i.test(await tty.readLine())
  if (!isConfirmed) tty.print('Abort.\n')
  return isConfirmed
}

/** Simulates `apt-get dist-upgrade`: lists the updates, asks to confirm, and installs them. Returns apt's exit code. */
async function distUpgrade(tty: Console): Promise<number> {
  const { node } = tty
  if (node.isAptRunning) return checkLock(tty)

  const keptBack = (node.updates ?? []).filter(({ fault }) => fault === 'kept-back')
  const updates = (node.updates ?? []).filter(({ fault }) => fault !== 'kept-back')

  tty.print('\rReading package lists... 0%\r\rReading package lists... Done\r\n')
  if (keptBack.length > 0) {
    tty.print(`The following packages have been kept back:\n  ${keptBack.map(({ name }) => name).join(' ')}\n`)
  }
  // With nothing to upgrade, apt still configures the packages that an earlier run left unfinished.
  if (updates.length === 0) return configurePackages(tty)

  const removeCount = updates.filter(({ fault }) => fault === 'removes').length
  if (removeCount > 0) tty.print('The following packages will be REMOVED:\n  proxmox-ve\n')
  tty.print(`The following packages will be upgraded:\n  ${updates.map(({ name }) => name).join(' ')}\n`)
  if (!(await confirm(tty, `${updates.length} upgraded, 0 newly installed, ${removeCount} to remove`))) return 1

  // A package disappears from the list of updates as soon as it is unpacked, long before it is configured and working.
  node.updates = keptBack
  node.updatedPackages ??= []
  for (const update of updates) node.updatedPackages.push({ ...update, state: 'UnPacked' })
  return configurePackages(tty)
}

async function configurePackages(tty: Console): Promise<number> {
  tty.node.isAptRunning = true
  try {
    for (const unpacked of unconfiguredPackages(tty.node)) await configurePackage(tty, unpacked)
  } finally {
    // Release the lock, unless dpkg is still stuck at a question.
    tty.node.isAptRunning = unconfiguredPackages(tty.node).some(({ isAbandoned }) => isAbandoned)
  }

  if (unconfiguredPackages(tty.node).length === 0) return 0
  return exitWith(tty, 100, 'E: Sub-process /usr/bin/dpkg returned an error code (1)')
}

async function configurePackage(tty: Console, unpacked: UpdatedPackage): Promise<void> {
  const { name, version, fault } = unpacked
  tty.print(`Setting up ${name} (${version}) ...\n`)
  if (fault === 'asks') {
    tty.print(`Configuration file '/etc/${name}.conf'\n*** ${name}.conf (Y/I/N/O/D/Z) [default=N] ? `)
    await tty.readLine().catch((error: unknown) => {
      // If the client disconnects here, dpkg waits forever: apt ignores the hangup while dpkg runs, and keeps its
      // terminal open.
      unpacked.isAbandoned = isRunning(tty.node)
      throw error
    })
  }

  unpacked.state = 'HalfConfigured'
  await simulateWork(tty, CONFIGURE_SECONDS)
  if (fault === 'fails') tty.print(`dpkg: error processing package ${name} (--configure):\n`)
  else unpacked.state = 'Installed'
}

/** Waits for simulated work to finish. Throws if the node is no longer running afterwards. */
async function simulateWork({ sim, node }: Console, seconds: number): Promise<void> {
  await sim.clock.sleep(seconds)
  if (!isRunning(node)) throw new Error('the node has lost power')
}
