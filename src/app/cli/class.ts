import { mkdirSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { type Command, InvalidArgumentError } from 'commander'
import { isLinkLocal, isLoopback } from '../../config/address.ts'
import { classSizes } from '../../config/schema.ts'
import { parseRedisUrl, readEnvironment } from '../../config.ts'
import { fill, type Language } from '../../core/language.ts'
import { superviseRedis } from '../supervise-redis.ts'
import { runUntilSignal } from './run-until-signal.ts'
import { languageOption } from './terminal-language.ts'
import { UserError } from './user-error.ts'

const texts = {
  en: {
    ready: `The class is ready, with room for {size} students. All its clusters are SIMULATED.
  Students  {url}/join
  PIN       {pin}
  Teacher   {url}/teach?key={teacherKey}  (keep this link to yourself)
  Data      {dataDir}
  Stop      Ctrl-C; progress and clusters are kept`,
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
    local: 'Solo este equipo puede abrir estos enlaces. Conéctalo a la red del aula e inicia la clase otra vez.',
    others:
      'Si los estudiantes no pueden abrir el enlace, inicia con --address y otra dirección de este equipo: {addresses}',
    EADDRINUSE: 'El puerto {port} está en uso. Elige otro con --port.',
    EACCES: 'No puedes usar el puerto {port}. Elige uno mayor que 1023 con --port.',
    address: '{address} no es una dirección de este equipo. Elige una de estas: {addresses}',
  },
}

interface Options {
  address: string
  port: number
  size: number
  language: Language
}

export function configure(command: Command): void {
  command
    .option('--address <address>', "this machine's IPv4 address in the network of the room", ownAddresses()[0])
    .option('--port <port>', 'port of the page', wholeNumberUpTo(65_535), 8484)
    .option(
      '--size <students>',
      `places in the class, up to ${classSizes.largest}`,
      wholeNumberUpTo(classSizes.largest),
      classSizes.usual,
    )
    .addOption(languageOption())
    .action(runClass)
}

async function runClass({ address, port, size, language }: Options): Promise<void> {
  const say = texts[language]
  const addresses = ownAddresses()
  if (!addresses.includes(address)) throw new UserError(fill(say.address, { address, addresses: addresses.join(', ') }))

  const shell = readEnvironment()
  const dataDir = join(shell.dataDir, 'class')
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })

  // REDIS_URL may be that of a real installation, so a class always has its own server.
  const [redis, { startClass }] = await Promise.all([superviseRedis(dataDir, console.error), import('../class.ts')])
  const environment = { dataDir, redis: parseRedisUrl(redis.url), logLevel: 'error', color: shell.color } as const
  const url = `http://${address}:${port}`
  const running = await startClass({ environment, listen: { host: address, port }, publicUrl: url, size }).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.syscall !== 'listen') throw error
      throw new UserError(fill(error.code === 'EACCES' ? say.EACCES : say.EADDRINUSE, { port }))
    },
  )
  runUntilSignal({ close: () => running.close().finally(redis.stop) })

  console.log(fill(say.ready, { size, url, dataDir, pin: running.pin, teacherKey: running.teacherKey }))
  const others = addresses.filter((other) => other !== address && !isLoopback(other))
  if (others.length > 0) console.log(fill(say.others, { addresses: others.join(', ') }))
  else if (isLoopback(address)) console.log(say.local)
}

/** The likeliest first: Wi-Fi and Ethernet, then bridges of containers, VPNs and self-assigned addresses, then loopback. */
function ownAddresses(): string[] {
  const found = Object.entries(networkInterfaces()).flatMap(([name, entries = []]) =>
    entries.filter(({ family, internal }) => family === 'IPv4' && !internal).map(({ address }) => ({ name, address })),
  )
  const likely = found.filter(({ name, address }) => /^(?:en|eth|wl)/.test(name) && !isLinkLocal(address))
  return [...new Set([...likely, ...found].map(({ address }) => address)), '127.0.0.1']
}

function wholeNumberUpTo(largest: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= largest) return Number(text)
    throw new InvalidArgumentError(`Write a whole number from 1 to ${largest}.`)
  }
}
