/**
 * Simulates a competent student who solves the course's exam, in which faults are planted in a simulated cluster. The
 * student knows the commands, but learns about the exam only from the text of the bot's chat messages (cards).
 *
 * Everything is in Spanish. For example, if `vm ver web1` shows the state `detenida` (stopped), the student reports
 * that diagnosis with `aprender reportar detenida web1` and repairs it with `vm iniciar web1`.
 */
import { until } from '../../../until.ts'

/**
 * The student's view of the chat. Each call returns the text of the reply once its job has finished, with one line per
 * table row.
 */
export interface ExamChat {
  say(line: string): Promise<string>
  /** Presses "Confirmar" on the message that `say` returned last. */
  confirm(): Promise<string>
}

/** How the cluster is supposed to look, according to the exam's opening message. */
interface Expectations {
  /** The guests' names, in the same order as `vmids`. */
  names: string[]
  /** The guests that must be able to move to another node if theirs fails. */
  criticalNames: string[]
  backupStorage: string
  vmids: string[]
  hasCeph: boolean
}

const captureAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]!)

/** Returns the last line that contains `name` as a separate word, or an empty string if there is none. */
const findRow = (text: string, name: string): string =>
  text.split('\n').findLast((line) => new RegExp(`(?:^|\\s)${name}\\s`).test(line)) ?? ''

/** Runs a command and confirms it if the bot asks. Returns the text of the final reply. */
async function runAndConfirm(chat: ExamChat, line: string): Promise<string> {
  const card = await chat.say(line)
  return card.includes('para confirmar') ? chat.confirm() : card
}

/** Starts the exam unless it is already open, then reports and repairs every fault it finds. Doesn't hand in. */
export async function solveExam(chat: ExamChat): Promise<void> {
  const expected = readExpectations(await runAndConfirm(chat, 'aprender examen'))
  await chat.say('aprender velocidad 50')

  await checkNodes(chat, expected)
  if (expected.hasCeph) await checkCeph(chat)
  await checkBackupStorage(chat, expected)
  await checkHa(chat, expected)
  for (const name of expected.names) await checkGuest(chat, name, expected)
}

/**
 * Hands in the exam and returns the result. First waits until the confirmation prompt no longer says "Espera" (wait),
 * which warns of work in progress.
 */
export async function handIn(chat: ExamChat): Promise<string> {
  await waitFor(chat, 'aprender examen entregar', (card) => card.includes('para confirmar') && !card.includes('Espera'))
  return chat.confirm()
}

/** Repeats a command until its reply satisfies `isReady`. */
const waitFor = (chat: ExamChat, line: string, isReady: (card: string) => boolean): Promise<boolean> =>
  until(async () => isReady(await chat.say(line)), `«${line}» to show ${isReady}`)

function readExpectations(card: string): Expectations {
  return {
    // Guests are listed like `web1 (100)`.
    names: captureAll(card, /(\w+) \(\d+\)/g),
    vmids: captureAll(card, /\w+ \((\d+)\)/g),
    criticalNames: /si falla el suyo: (.+)\./.exec(card)![1]!.split(', '),
    backupStorage: /(\w+) conserva el respaldo/.exec(card)![1]!,
    hasCeph: card.includes('discos de Ceph'),
  }
}

/** Reports a diagnosis to the examiner, and then runs the command that repairs it. */
async function reportAndRepair(chat: ExamChat, diagnosis: string, repair: string): Promise<void> {
  await chat.say(`aprender reportar ${diagnosis}`)
  await runAndConfirm(chat, repair)
}

/** Reports and reconnects offline nodes, and waits until they and the affected guests are back. */
async function checkNodes(chat: ExamChat, { names, vmids }: Expectations): Promise<void> {
  const status = await chat.say('estado')
  const lostNodes = [...new Set(captureAll(status, /(pve\d)\W+(?:fuera de línea|sin conexión)/g))]
  if (lostNodes.length === 0) return

  const hasQuorum = !status.includes('Sin quórum')
  const guests = await chat.say('vm listar')
  const ha = await chat.say('ha estado')
  // With quorum, the affected guests have the state "unknown". Without it, wait for all that HA hasn't disabled.
  const takenDown = vmids.filter((vmid, index) =>
    hasQuorum ? findRow(guests, vmid).includes('desconocido') : !findRow(ha, names[index]!).includes('disabled'),
  )

  await chat.say(`aprender reportar ${hasQuorum ? 'caído' : 'quórum'} ${lostNodes[0]}`)
  for (const node of lostNodes) await chat.say(`aprender reconectar ${node}`)
  await waitFor(chat, 'vm listar', (card) => takenDown.every((vmid) => findRow(card, vmid).includes('en ejecución')))
  await waitFor(chat, 'estado', (card) => !/fuera de línea|sin conexión/.test(card))
}

/** Reports a Ceph OSD that is down, and reconnects its node. */
async function checkCeph(chat: ExamChat): Promise<void> {
  // Matches text such as `OSD caídos: osd.2 (pve2)`.
  const [, osd, node] = /OSD caídos\W+(osd\.\d+) \((\w+)\)/.exec(await chat.say('ceph estado')) ?? []
  if (!osd) return

  await reportAndRepair(chat, `disco-ceph ${osd}`, `aprender reconectar ${node}`)
  await waitFor(chat, 'ceph estado', (card) => card.includes('6 de 6 OSD'))
}

/** Enables the backup storage if it is disabled. If it is full, deletes a backup that belongs to no expected guest. */
async function checkBackupStorage(chat: ExamChat, { backupStorage, vmids }: Expectations): Promise<void> {
  const card = await chat.say(`almacenamiento ver ${backupStorage}`)
  if (/desactivado/i.test(card)) {
    await reportAndRepair(
      chat,
      `desactivado ${backupStorage}`,
      `almacenamiento actualizar ${backupStorage} desactivado:no`,
    )
  }
  if (!(await chat.say('almacenamiento listar')).includes(`${backupStorage} está al 100 %`)) return

  const backups = captureAll(await chat.say(`almacenamiento contenido ${backupStorage}`), /(\S+:backup\/\S+)/g)
  const foreignBackup = backups.find((volume) => !vmids.some((vmid) => volume.includes(`-qemu-${vmid}-`)))
  await reportAndRepair(chat, `lleno ${backupStorage}`, `almacenamiento eliminar ${foreignBackup}`)
}

/** Repairs critical guests that are missing from HA or disabled there, and a rule that pins a guest to one node. */
async function checkHa(chat: ExamChat, { criticalNames }: Expectations): Promise<void> {
  const status = await chat.say('ha estado')
  for (const name of criticalNames) {
    const row = findRow(status, name)
    if (row === '') await reportAndRepair(chat, `sin-ha ${name}`, `ha agregar ${name}`)
    if (!row.includes('disabled')) continue

    await reportAndRepair(chat, `sin-ha ${name}`, `ha ajustar ${name} estado:iniciada`)
    await waitFor(chat, `vm ver ${name}`, (card) => /Estado\W+en ejecución/.test(card))
  }

  // The third column says whether a group is restricted.
  const [, group] = /^(\S+)\t[^\t]+\tsí\t/m.exec(await chat.say('ha grupo listar')) ?? []
  if (group) await reportAndRepair(chat, `grupo restringido ${group}`, `ha grupo ajustar ${group} restringido:no`)
}

/**
 * Repairs a guest that is stopped, frozen, locked or disconnected. For a critical guest, also removes what would
 * prevent a failover: a local ISO image or a local disk.
 */
async function checkGuest(chat: ExamChat, name: string, { criticalNames }: Expectations): Promise<void> {
  const card = await chat.say(`vm ver ${name}`)
  if (/Estado\W+detenida/.test(card)) await reportAndRepair(chat, `detenida ${name}`, `vm iniciar ${name}`)
  if (/Estado\W+congelada/.test(card)) await reportAndRepair(chat, `congelada ${name}`, `vm reanudar ${name}`)
  if (/Bloqueo\W+backup/.test(card)) await reportAndRepair(chat, `bloqueada ${name}`, `vm desbloquear ${name}`)
  if (card.includes('desconectada'))
    await reportAndRepair(chat, `sin-red ${name}`, `vm nic cambiar ${name} net0 conectada:sí`)
  if (!criticalNames.includes(name)) return

  if (card.includes('local:iso/')) await reportAndRepair(chat, `iso ${name}`, `vm cdrom ${name} expulsar`)
  if (card.includes('local-lvm:'))
    await reportAndRepair(chat, `disco-local ${name}`, `vm disco mover ${name} scsi0 Storage`)
}
