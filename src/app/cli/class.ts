/**
 * The `quorum class` command, which runs the course from a single machine such as a teacher's laptop, without Proxmox
 * or a configuration file.
 *
 * It serves the web chat on this machine's address in the classroom network, and prints the students' link and PIN and
 * the teacher's link. The class has its own Redis server and its own subfolder of the data folder.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join, resolve } from 'node:path'
import { type Command, InvalidArgumentError } from 'commander'
import { isLinkLocal, isLoopback } from '../../config/address.ts'
import { classSizes } from '../../config/schema.ts'
import { parseRedisUrl, readEnvironment } from '../../config.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { LoadedLessons } from '../classroom/load-lessons.ts'
import { CliError } from '../cli-error.ts'
import { superviseRedis } from '../supervise-redis.ts'
import { prepareStudents, printList, readList } from './class-students.ts'
import { runUntilSignal } from './run-until-signal.ts'
import { languageOption } from './terminal-language.ts'

const texts = defineTexts({
  en: {
    ready: `The class is ready, with room for {size} students. All its clusters are SIMULATED.
  Students  {url}/join
  PIN       {pin}
  Teacher   {url}/teach?key={teacherKey}  (keep this link to yourself)
  Data      {dataDir}
  Stop      Ctrl-C; progress and clusters are kept`,
    lessons: 'Your own lessons: {titles}',
    leftOut: 'A file with a fault is left out. Correct it and start the class again; progress is kept.',
    faulty: 'Correct the faults above, then check again.',
    nothingToCheck:
      '--check needs the folder of your lessons or a class list: quorum class --lessons FOLDER --check, or quorum class --roster FILE --check',
    exam: {
      automatic:
        'The first exam of each student counts. To make exams practice until you open it, type "class exam close" on your page.',
      open: 'The exam is open, so it counts. To end it, type "class exam close" on your page.',
      closed: 'The exam is closed, so an exam is only practice. To make it count, type "class exam open" on your page.',
    },
    local: 'Only this machine can open these links. Connect it to the network of the room, then start the class again.',
    others: 'If students cannot open the link, start with --address and another address of this machine: {addresses}',
    EADDRINUSE: 'Port {port} is in use. Choose another one with --port.',
    EACCES: 'You may not listen on port {port}. Choose one above 1023 with --port.',
    address: '{address} is not an address of this machine. Choose one of these: {addresses}',
  },
  es: {
    ready: `La clase está lista, con cupo para {size} estudiantes. Todos sus clústeres son SIMULADOS.
  Estudiantes  {url}/join
  PIN          {pin}
  Docente      {url}/teach?key={teacherKey}  (no compartas este enlace)
  Datos        {dataDir}
  Detener      Ctrl-C; el progreso y los clústeres se conservan`,
    lessons: 'Tus lecciones: {titles}',
    leftOut: 'Un archivo con errores queda fuera. Corrígelo e inicia la clase otra vez; el progreso se conserva.',
    faulty: 'Corrige los errores de arriba y vuelve a comprobar.',
    nothingToCheck:
      '--check necesita la carpeta de tus lecciones o una lista de la clase: quorum class --lessons CARPETA --check, o quorum class --roster ARCHIVO --check',
    exam: {
      automatic:
        'Cuenta el primer examen de cada estudiante. Para que sea de práctica hasta que lo abras, escribe «clase examen cerrar» en tu página.',
      open: 'El examen está abierto, así que cuenta. Para terminarlo, escribe «clase examen cerrar» en tu página.',
      closed:
        'El examen está cerrado, así que solo es de práctica. Para que cuente, escribe «clase examen abrir» en tu página.',
    },
    local: 'Solo este equipo puede abrir estos enlaces. Conéctalo a la red del aula e inicia la clase otra vez.',
    others:
      'Si los estudiantes no pueden abrir el enlace, inicia con --address y otra dirección de este equipo: {addresses}',
    EADDRINUSE: 'El puerto {port} está en uso. Elige otro con --port.',
    EACCES: 'No puedes usar el puerto {port}. Elige uno mayor que 1023 con --port.',
    address: '{address} no es una dirección de este equipo. Elige una de estas: {addresses}',
  },
})

interface Options {
  address: string
  port: number
  size?: number
  lessons?: string
  roster?: string
  check?: true
  language: Language
}

export function configure(command: Command): void {
  command
    .option('--address <address>', "this machine's IPv4 address in the network of the room", listLocalAddresses()[0])
    .option('--port <port>', 'port of the page', wholeNumberUpTo(65_535), 8484)
    .option(
      '--size <students>',
      `places in the class, up to ${classSizes.largest} (default: ${classSizes.usual}, or as many as the class list has)`,
      wholeNumberUpTo(classSizes.largest),
    )
    .option('--lessons <folder>', 'folder with lesson files of your own; later starts remember it')
    .option('--roster <file>', 'class list as CSV, from Moodle, Canvas or a spreadsheet; only its people can join')
    .option('--check', 'only check the lesson files and the class list')
    .addOption(languageOption())
    .action((options: Options) => (options.check ? checkFiles(options) : runClass(options)))
}

/** Loads the lessons, and prints any problems and the titles of the teacher's own lessons. */
async function loadAndReport(folder: string | undefined, language: Language): Promise<LoadedLessons> {
  const { describeFileFault, loadLessons } = await import('../classroom/load-lessons.ts')
  const { lessons, faults, warnings } = await loadLessons(folder)
  for (const fault of [...faults, ...warnings]) console.error(describeFileFault(fault, language))

  const titles = lessons.flatMap(({ isBuiltIn, title }, index) => (isBuiltIn ? [] : `${index + 1}. ${title[language]}`))
  if (titles.length > 0) console.log(interpolate(texts[language].lessons, { titles: titles.join(' · ') }))
  return { lessons, faults, warnings }
}

async function checkFiles(options: Options): Promise<void> {
  const { lessons, roster, language } = options
  const strings = texts[language]
  if (lessons === undefined && roster === undefined) throw new CliError(strings.nothingToCheck)

  if (roster !== undefined) printList(readList(roster, options), language)
  if (lessons === undefined) return

  const { faults, warnings } = await loadAndReport(lessons, language)
  if (faults.length + warnings.length > 0) throw new CliError(strings.faulty)
}

async function runClass(options: Options): Promise<void> {
  const { address, port, roster, language } = options
  const strings = texts[language]
  const addresses = listLocalAddresses()
  if (!addresses.includes(address))
    throw new CliError(interpolate(strings.address, { address, addresses: addresses.join(', ') }))

  const list = roster === undefined ? undefined : readList(roster, options)
  const shellEnvironment = readEnvironment()
  const dataDir = join(shellEnvironment.dataDir, 'class')
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })

  const { lessons, faults } = await loadAndReport(options.lessons ?? readLessonFolder(dataDir), language)
  if (faults.length > 0) console.error(strings.leftOut)

  // Always start a separate Redis server, because `REDIS_URL` may point to a real installation.
  const [redis, { startClass }, { ensureExamState, readExamState }] = await Promise.all([
    superviseRedis(dataDir, console.error),
    import('../bot/class.ts'),
    import('../classroom/class-exam.ts'),
  ])

  // It is now safe to change the files. Only one process can own a folder's Redis, so no other class is running here.
  ensureExamState(dataDir)
  // A mistyped folder has no lessons, and must not replace the stored one.
  const hasOwnLessons = lessons.some(({ isBuiltIn }) => !isBuiltIn)
  if (options.lessons !== undefined && hasOwnLessons) saveLessonFolder(dataDir, options.lessons)
  const size = await prepareStudents(dataDir, { ...options, list, lessons })

  const environment = {
    dataDir,
    redis: parseRedisUrl(redis.url),
    logLevel: 'error',
    color: shellEnvironment.color,
  } as const
  const url = `http://${address}:${port}`
  const running = await startClass({
    environment,
    listen: { host: address, port },
    publicUrl: url,
    size,
    lessons,
    language,
  }).catch((error: NodeJS.ErrnoException) => {
    if (error.syscall !== 'listen') throw error
    throw new CliError(interpolate(error.code === 'EACCES' ? strings.EACCES : strings.EADDRINUSE, { port }))
  })
  runUntilSignal({ close: () => running.close().finally(redis.stop) })

  console.log(interpolate(strings.ready, { size, url, dataDir, pin: running.pin, teacherKey: running.teacherKey }))
  const others = addresses.filter((other) => other !== address && !isLoopback(other))
  if (others.length > 0) console.log(interpolate(strings.others, { addresses: others.join(', ') }))
  else if (isLoopback(address)) console.log(strings.local)
  console.log(strings.exam[readExamState(dataDir)])
}

const lessonFolderFile = (dataDir: string): string => join(dataDir, 'lessons.path')

/** Returns the folder that an earlier start was given with `--lessons`, if any. */
function readLessonFolder(dataDir: string): string | undefined {
  const file = lessonFolderFile(dataDir)
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined
}

function saveLessonFolder(dataDir: string, folder: string): void {
  writeFileSync(lessonFolderFile(dataDir), resolve(folder), { flush: true })
}

/**
 * Returns this machine's IPv4 addresses, most likely first: Wi-Fi and Ethernet, then container bridges, VPNs and
 * self-assigned addresses, then loopback.
 */
function listLocalAddresses(): string[] {
  const interfaces = Object.entries(networkInterfaces()).flatMap(([name, entries = []]) =>
    entries.filter(({ family, internal }) => family === 'IPv4' && !internal).map(({ address }) => ({ name, address })),
  )
  // Ethernet and Wi-Fi interfaces have names such as `eth0`, `en0` or `wlp2s0`.
  const likely = interfaces.filter(({ name, address }) => /^(?:en|eth|wl)/.test(name) && !isLinkLocal(address))
  return [...new Set([...likely, ...interfaces].map(({ address }) => address)), '127.0.0.1']
}

function wholeNumberUpTo(largest: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= largest) return Number(text)
    throw new InvalidArgumentError(`Write a whole number from 1 to ${largest}.`)
  }
}
