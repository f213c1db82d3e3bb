/** A Spanish-speaking student who knows the commands, and learns all about the exam from the text of its cards. */
import { until } from '../../../until.ts'

/** Each call returns the text of the card that answers, once its job has ended. A row of a table is a line. */
export interface ExamChat {
  say(line: string): Promise<string>
  /** Presses "Confirmar" on the card that `say` has returned last. */
  confirm(): Promise<string>
}

interface Expectations {
  names: string[]
  criticalNames: string[]
  backupStorage: string
  vmids: string[]
  hasCeph: boolean
}

const captureAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]!)

const findRow = (text: string, name: string): string =>
  text.split('\n').findLast((line) => new RegExp(`(?:^|\\s)${name}\\s`).test(line)) ?? ''

async function order(chat: ExamChat, line: string): Promise<string> {
  const card = await chat.say(line)
  return card.includes('para confirmar') ? chat.confirm() : card
}

/** Starts the exam unless it is open, and reports and repairs what it finds. */
export async function solveExam(chat: ExamChat): Promise<void> {
  const expected = readExpectations(await order(chat, 'aprender examen'))
  await chat.say('aprender velocidad 50')

  await checkNodes(chat, expected)
  if (expected.hasCeph) await checkCeph(chat)
  await checkBackupStorage(chat, expected)
  await checkHa(chat, expected)
  for (const name of expected.names) await checkGuest(chat, name, expected)
}

/** Waits until the confirmation warns of no work in progress, and returns the result. */
export async function handIn(chat: ExamChat): Promise<string> {
  await waitFor(chat, 'aprender examen entregar', (card) => card.includes('para confirmar') && !card.includes('Espera'))
  return chat.confirm()
}

const waitFor = (chat: ExamChat, line: string, isReady: (card: string) => boolean): Promise<boolean> =>
  until(async () => isReady(await chat.say(line)), `«${line}» to show ${isReady}`)

function readExpectations(card: string): Expectations {
  return {
    names: captureAll(card, /(\w+) \(\d+\)/g),
    vmids: captureAll(card, /\w+ \((\d+)\)/g),
    criticalNames: /si falla el suyo: (.+)\./.exec(card)![1]!.split(', '),
    backupStorage: /(\w+) conserva el respaldo/.exec(card)![1]!,
    hasCeph: card.includes('discos de Ceph'),
  }
}

async function fix(chat: ExamChat, diagnosis: string, repair: string): Promise<void> {
  await chat.say(`aprender reportar ${diagnosis}`)
  await order(chat, repair)
}

async function checkNodes(chat: ExamChat, { names, vmids }: Expectations): Promise<void> {
  const status = await chat.say('estado')
  const lostNodes = [...new Set(captureAll(status, /(pve\d)\W+fuera de línea/g))]
  if (lostNodes.length === 0) return

  const hasQuorum = !status.includes('Sin quórum')
  const guests = await chat.say('vm listar')
  const ha = await chat.say('ha estado')
  const takenDown = vmids.filter((vmid, index) =>
    hasQuorum ? findRow(guests, vmid).includes('desconocido') : !findRow(ha, names[index]!).includes('disabled'),
  )

  await chat.say(`aprender reportar ${hasQuorum ? 'caído' : 'quórum'} ${lostNodes[0]}`)
  for (const node of lostNodes) await chat.say(`aprender reconectar ${node}`)
  await waitFor(chat, 'vm listar', (card) => takenDown.every((vmid) => findRow(card, vmid).includes('en ejecución')))
  await waitFor(chat, 'estado', (card) => !card.includes('fuera de línea'))
}

async function checkCeph(chat: ExamChat): Promise<void> {
  const [, osd, node] = /OSD caídos\W+(osd\.\d+) \((\w+)\)/.exec(await chat.say('ceph estado')) ?? []
  if (!osd) return

  await fix(chat, `disco-ceph ${osd}`, `aprender reconectar ${node}`)
  await waitFor(chat, 'ceph estado', (card) => card.includes('6 de 6 OSD'))
}

async function checkBackupStorage(chat: ExamChat, { backupStorage, vmids }: Expectations): Promise<void> {
  const card = await chat.say(`almacenamiento ver ${backupStorage}`)
  if (/desactivado/i.test(card)) {
    await fix(chat, `desactivado ${backupStorage}`, `almacenamiento actualizar ${backupStorage} desactivado:no`)
  }
  if (!(await chat.say('almacenamiento listar')).includes(`${backupStorage} está al 100 %`)) return

  const backups = captureAll(await chat.say(`almacenamiento contenido ${backupStorage}`), /(\S+:backup\/\S+)/g)
  const foreignBackup = backups.find((volume) => !vmids.some((vmid) => volume.includes(`-qemu-${vmid}-`)))
  await fix(chat, `lleno ${backupStorage}`, `almacenamiento eliminar ${foreignBackup}`)
}

async function checkHa(chat: ExamChat, { criticalNames }: Expectations): Promise<void> {
  const status = await chat.say('ha estado')
  for (const name of criticalNames) {
    const row = findRow(status, name)
    if (row === '') await fix(chat, `sin-ha ${name}`, `ha agregar ${name}`)
    if (!row.includes('disabled')) continue

    await fix(chat, `sin-ha ${name}`, `ha ajustar ${name} estado:iniciada`)
    await waitFor(chat, `vm ver ${name}`, (card) => /Estado\W+en ejecución/.test(card))
  }

  const [, rule, vmid] = /^(\S+)\W+solo en \w+\W+vm:(\d+)/m.exec(await chat.say('ha reglas')) ?? []
  if (rule) await fix(chat, `regla ${vmid}`, `ha grupo ajustar ${rule} restringido:no`)
}

async function checkGuest(chat: ExamChat, name: string, { criticalNames }: Expectations): Promise<void> {
  const card = await chat.say(`vm ver ${name}`)
  if (/Estado\W+detenida/.test(card)) await fix(chat, `detenida ${name}`, `vm iniciar ${name}`)
  if (/Estado\W+congelada/.test(card)) await fix(chat, `congelada ${name}`, `vm reanudar ${name}`)
  if (/Bloqueo\W+backup/.test(card)) await fix(chat, `bloqueada ${name}`, `vm desbloquear ${name}`)
  if (card.includes('desconectada')) await fix(chat, `sin-red ${name}`, `vm nic cambiar ${name} net0 conectada:sí`)
  if (!criticalNames.includes(name)) return

  if (card.includes('local:iso/')) await fix(chat, `iso ${name}`, `vm cdrom ${name} expulsar`)
  if (card.includes('local-lvm:')) await fix(chat, `disco-local ${name}`, `vm disco mover ${name} scsi0 Storage`)
}
