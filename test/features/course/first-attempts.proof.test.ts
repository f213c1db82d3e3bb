import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { until } from '../../until.ts'
import { type CourseBot, startCourseBot } from './classroom/course-bot.ts'

let course: CourseBot
let ana: ReturnType<CourseBot['student']>
const say = async (line: string) => (await ana.say(line)).message

beforeAll(async () => {
  course = await startCourseBot()
  ana = course.student('ana', 'en')
  await say('quiero aprender')
})
afterAll(() => course.close())

describe('the first attempts of a Spanish-speaking student', () => {
  test.each([
    ['hola', '/pve aprender empezar'],
    ['Hola, soy Ana', '/pve aprender empezar'],
    ['ayuda', '/pve aprender empezar'],
    ['¿por dónde empiezo?', '/pve aprender empezar'],
    ['curso', 'Lección 1 de 13'],
    ['lección 1', 'Lección 1 de 13'],
    ['¿qué hago ahora?', 'Tu meta'],
    ['lecciones', '0 de 13'],
    ['no entiendo', 'Pista 1 de 2'],
    ['otra pista', 'Pista 2 de 2'],
    ['ya terminé', 'web1 sigue en pve1'],
    ['idioma español', 'Te respondo en español'],
    ['¿qué es un failover?', 'HA inicia un guest en otro nodo'],
    ['que es un snapshot', 'no es un respaldo'],
    ['¿para qué sirve el quórum?', 'Más de la mitad'],
    ['explícame la hiperconvergencia', 'cómputo'],
    ['ver nodos', 'pve3'],
    ['estado de web1', '/pve vm ver web1'],
    ['ver pve1', '/pve nodo estado pve1'],
    ['¿cómo apago pve1?', '"line":"nodo apagar pve1"'],
    ['¿cómo creo un contenedor?', '"line":"ct crear"'],
    ['¿cuántas máquinas hay?', 'db1'],
    ['listar vms', 'db1'],
    ['¿dónde está db1?', 'pve2'],
    ['¿qué isos hay?', 'debian-12.iso'],
    ['¿qué pasa si apago pve1?', 'web1'],
    ['vm crear nombre:tienda memoria:3G núcleos:2 disco:8G --explain', '3 GiB'],
    ['aprender cortar pve3 red --explain', 'Cortar la red de pve3'],
  ])('%s is answered', async (line, expected) => {
    const card = await say(line)
    expect(card.error).toBeUndefined()
    expect(JSON.stringify(card)).toContain(expected)
  })

  test.each([
    ['encender db1', 'vm iniciar db1'],
    ['prende la máquina db1', 'vm iniciar db1'],
    ['vm encender db1', 'vm iniciar db1'],
    ['nodo encender db1', 'vm iniciar db1'],
    ['apagar pve1', 'nodo apagar pve1'],
    ['quiero apagar el servidor pve1', 'nodo apagar pve1'],
    ['vm apagar pve1', 'nodo apagar pve1'],
    ['apagar web1', 'vm apagar web1'],
    ['reiniciar pve3', 'nodo reiniciar pve3'],
    ['mover web1 a pve2', 'vm migrar web1 pve2'],
    ['vm migrar web1 a pve2', 'vm migrar web1 pve2'],
    ['quiero crear una máquina virtual', 'vm crear'],
    ['crea una vm llamada tienda', 'vm crear tienda'],
    ['borra db1', 'vm eliminar db1'],
    ['siguiente', 'aprender comprobar'],
    ['la b', 'aprender comprobar'],
  ])('%s leads to %s', async (line, command) => {
    // A refusal suggests its commands with the error, and an offer on its first button or above its form.
    const { error, actions, text = '' } = await say(line)
    expect(error?.commands?.[0] ?? actions?.[0]?.line ?? /`([^`]+)`/.exec(text)?.[1]).toBe(command)
  })
})

describe('the way through a lesson', () => {
  test('with equal weights the totals are 17, 16 and 14', async () => {
    await say('lección 2')
    const card = await say('aprender comparar')
    expect(card.table?.rows.at(-1)?.slice(1)).toEqual(['17', '16', '14'])
    expect(card.image?.url).toMatch(/^data:image\/png/)
  })

  test('a lesson is passed by its task and the right answer', async () => {
    expect((await say('aprender comparar instalación:0')).title).toBe('Empate con 14 puntos: Proxmox VE, oVirt')
    await say('aprender comparar instalación:5')
    expect((await say('aprender comparar escalabilidad:5')).title).toBe('Gana OpenStack con 26 puntos')
    expect((await say('listo')).title).toContain('Tarea cumplida')
    expect((await say('a')).state).toBe('warning')
    expect((await say('siguiente')).title).toContain('Tarea cumplida')
    expect((await say('C')).title).toContain('Aprobaste la lección 2')
  })

  test('after all nodes are cut, the check names the way back, and a reset keeps the progress', async () => {
    await say('siguiente')
    for (const node of ['pve1', 'pve2', 'PVE3']) await say(`cortar ${node}`)
    expect((await say('listo')).text).toContain('`/pve aprender reconectar`')
    await say('aprender reiniciar')
    expect((await say('listo')).text).toContain('pve3 no puede recibir actualizaciones')
    expect((await say('mi progreso')).title).toBe('1 de 13 lecciones aprobadas')
  })

  test('the clock and the network can be changed from chat', async () => {
    const { cluster } = await ana.sim()
    await say('aprender velocidad 20')
    await say('aprender cortar pve2 red')
    expect([cluster.clock.speed, cluster.nodes[1]!.network]).toEqual([20, 'cut'])
    await say('aprender reconectar')
    expect(cluster.nodes[1]!.network).toBe('up')
  })

  test.each([
    ['encender pve2', 'host-is-on'],
    ['learn start 99', 'bad-argument'],
    ['learn speed 5000', 'bad-argument'],
    ['learn cut web1', 'unknown-node'],
    ['learn answer a 12', 'task-not-done'],
    ['learn compare scalability:0 storage:0 ha:0 resources:0 installation:0 support:0', 'no-weights'],
  ])('%s is refused', async (line, code) => expect((await say(line)).error?.code).toBe(code))
})

describe('the cards of a practice cluster', () => {
  async function openLesson(user: string, number: number) {
    const student = course.student(user, 'es')
    onTestFinished(() => course.remove(user))
    await student.say(`learn start ${number}`)
    const read = async (line: string): Promise<string> => JSON.stringify((await student.say(line)).message)
    return { student, read }
  }

  test('a ready-made cluster has one name, and no link to pages that the simulator lacks', async () => {
    const { read } = await openLesson('alba', 1)
    expect(await read('status cluster:practice')).toContain('El clúster práctica funciona bien')
    expect(await read('cluster info')).toContain('Clúster práctica')

    const vm = await read('vm show web1')
    expect(vm).toContain('no hay en una simulación')
    expect(vm).not.toContain('https://')
  })

  test('a cluster that the student creates has their name, and a good join reads as one', async () => {
    const { student, read } = await openLesson('beto', 5)
    await read('learn speed 20')
    for (const line of ['cluster create tienda', 'cluster join pve2']) {
      await student.click(await student.say(line), 'confirm')
    }
    await student.card(({ message }) => message.title.startsWith('pve2 se unió'))

    expect(await read('status cluster:practice')).toMatch(/"title":"[^"]*lúster tienda/)
    expect(await read('node list')).toContain('Nodos de tienda')
    const unknownHost = await read('cluster join pve9')
    expect(unknownHost).toMatch(/Equipo desconocido: «pve9». Equipos: [^.]*pve3/)
    expect(unknownHost).not.toContain('quorum.yaml')
    const shown = (await student.cards()).map(({ message: { title, fields } }) => JSON.stringify([title, fields]))
    expect(shown.filter((card) => /perdió el quórum|practice|127\.0\.0\.1/.test(card))).toEqual([])
  })

  test('without quorum every card shows the view of one node, and without any node the way back', async () => {
    const { student, read } = await openLesson('carla', 6)
    await read('learn speed 10')
    await read('learn cut pve3')
    await read('learn cut pve2 network')
    await until(async () => (await read('quorum')).includes('Visto desde'), 'the loss of quorum')
    for (const line of ['quorum', 'status', 'cluster info', 'node list', 'vm list', 'ha status', 'capacity']) {
      expect(await read(line), line).toContain('pve1, que no tiene quórum')
    }

    await read('learn cut pve1')
    await read('learn cut pve2')
    expect((await student.say('status')).message.actions).toMatchObject([{ line: 'aprender reconectar' }])
    const incident = await student.card(({ message }) => message.title.startsWith('Ningún nodo') && message.fields)
    expect(JSON.stringify(incident)).toContain('aprender reconectar')
    expect(JSON.stringify(await student.cards())).not.toMatch(/diagnóstico|quorum\.yaml/)
  })

  test('nodes that are off when a lesson begins are an incident', async () => {
    const { student, read } = await openLesson('dario', 12)
    await read('learn speed 10')
    await student.card(({ message }) => message.event?.kind === 'quorum.lost')
    await read('learn restore pve2')
    await student.card(({ message }) => message.title.startsWith('Nodo pve3 fuera de línea'))
    expect(await read('status')).toContain('Nodo pve3 fuera de línea')
  })

  test('without quorum status promises no new manager for HA', async () => {
    const { read } = await openLesson('dora', 11)
    const [, manager] = /gestor en (pve\d)/.exec(await read('status'))!
    await read(`learn cut ${manager}`)
    await read(`learn cut ${manager === 'pve3' ? 'pve2' : 'pve3'}`)
    await read('learn speed 5')
    await until(async () => (await read('status')).includes('Sin quórum: 1 de 3'), 'the loss of quorum')
    expect(await read('status')).toContain('sin quórum ningún otro nodo toma su lugar')
  })
})
