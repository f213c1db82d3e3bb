import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { languageOfLine } from '../../../src/dialog/resolver/guess-line.ts'
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { readLine } from '../../../src/orders/read-order.ts'
import { parseLine } from '../../../src/syntax/parse-line.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from './inventory.ts'

const candidatesOf = (typed: string) => interpret(typed, catalogue, inventory, ['ana', 'luis']).candidates

test.each([
  ['db', 'vm show db'],
  ['pve2', 'node status pve2'],
  ['dns', 'ct show dns'],
  ['vms', 'vm list'],
  ['list vms', 'vm list'],
  ['template list', 'vm list template:true'],
  ['create a vm called app from the template', 'vm create app template:debian-12-template'],
  ['which vms are in the pool students', 'vm list pool:students'],
  ['create a vm called app in the students pool', 'vm create app pool:students'],
  ['list the vms with the tag lab', 'vm list tag:lab'],
  ['vm top', 'top'],
  ['ip db', 'vm show db'],
  ["what's going on", 'status'],
  ['incident list all', 'incident list all:true'],
  ['why is web down?', 'why web'],
  ['¿por qué está apagada web?', 'why web'],
  ['¿Todo bien?', 'status'],
  ['¡Hola, Quorum!', 'hello'],
  ['gracias', 'hello thanks'],
  ['help me', 'help'],
  ['help vm creat', 'help vm create'],
  ['¿Qué puedes hacer?', 'help'],
  ['¿qué es un clúster?', 'glossary Clúster'],
  ['qué pasa si apago pve2', 'impact pve2 kind:shutdown'],
  ['strage list', 'storage list'],
  ['vm lsitar', 'vm list'],
  ['vmcreate', 'vm create'],
  ['vm creat', 'vm create'],
  ['vm info web', 'vm show web'],
  ['vm remove web', 'vm delete web'],
  ['vm mover web', 'vm migrate web'],
  ['vm backup web', 'backup run web'],
  ['vm strat web', 'vm start web'],
  ['restart dns', 'ct reboot dns'],
  ['rebot wbe', 'vm reboot web'],
  ['node start web', 'vm start web'],
  ['apagar pve1', 'node shutdown pve1'],
  ['power on pve3', 'node wake pve3'],
  ['turn web off', 'vm shutdown web'],
  ['reboot node 2', 'node reboot pve2'],
  ['agrega 20gb a db', 'vm disk resize db +20G'],
  ['vm apagar pve1', 'node shutdown pve1'],
  ['shut down the vms on pve1', 'vm shutdown node:pve1'],
  ['note pve3 does not boot if the NAS is off', 'incident note pve3 does not boot if the NAS is off'],
  ['back up db every day at 3', 'backup schedule db 03:00'],
  ['close the incident', 'incident resolve'],
  ['kill web', 'vm stop web'],
  ['test shutdown pve2', 'drill run pve2'],
  ['node shutdown pve2 test', 'drill run pve2'],
  ['node add pve4', 'cluster join pve4'],
  ['vm migrar web a pve3', 'vm migrate web pve3'],
  ['move web from pve1 to pve3', 'vm migrate web pve3'],
  ['move web off pve1', 'vm migrate web'],
  ['restart web and db', 'vm reboot vmids:100,101'],
  ['restart pve1 because web hangs', 'node reboot pve1'],
  ['web is slow, restart it', 'vm reboot web'],
  ['note pve3 PSU is dead', 'incident note pve3 PSU is dead'],
  ['create vm web1 debian 4G ram 40G disk', 'vm create web1 template:debian-12-template memory:4G disk:40G'],
  ['create vm web1 disk 40G ram 4G', 'vm create web1 memory:4G disk:40G'],
  ['add 4gb ram to web', 'vm set web memory:6G'],
  ['give db 2 more cores', 'vm set db cores:4'],
  ['reduce the memory of web by 512mb', 'vm set web memory:1536M'],
  ['add a 10G disk to web', 'vm disk add web 10G'],
  ['add 10G to the disk of web', 'vm disk resize web +10G'],
  ['qm set 100 --memory 4096 --cores 4', 'vm set 100 memory:4096 cores:4'],
  ['qm clone 9000 300 --name test1', 'vm clone 9000 test1 vmid:300'],
  ['ha-manager migrate vm:100 pve2', 'ha migrate 100 pve2'],
  ['kubectl cordon pve2', 'node drain pve2'],
  ['how do I make a vm', 'help vm create'],
  ['move everything back', 'ha failback'],
  ['regresar las vms a su nodo original', 'ha failback'],
  ['move web back to pve2', 'vm migrate web pve2'],
  ['restart web for ana', 'vm reboot web'],
  ['can you page luis please', 'page luis'],
  ['ack the page', 'incident ack'],
  ['vm list page 2', 'vm list'],
  ['just woke up whats going on', 'status'],
  ['ultimas 100 lineas del log de pve2', 'node log pve2 lines:100'],
  ['corosync log of pve2, last 2 hours', 'node log pve2 since:2h service:corosync'],
  ['que ha pasado desde las 8', 'recap since:08:00'],
  ['create app from the template with ip 10.0.0.5/24', 'vm create app template:debian-12-template ip:10.0.0.5/24'],
  ['clone the template as app6 at 10.0.0.5/24', 'vm create app6 template:debian-12-template ip:10.0.0.5/24'],
  ['new vm app6, ip 10.0.0.5/24, the gateway is 10.0.0.1', 'vm create app6 ip:10.0.0.5/24 gateway:10.0.0.1'],
  [
    'crea el contenedor c1 con puerta de enlace 10.0.0.1 e ip 10.0.0.5/24',
    'ct create c1 ip:10.0.0.5/24 gateway:10.0.0.1',
  ],
  ['ponle la ip 10.0.0.5/24 a web', 'vm nic set web ip:10.0.0.5/24'],
  ['give anna access', 'team add anna'],
  ['agregar a zoraida como operadora', 'team add zoraida operator'],
  ['give anna access to db', 'access grant anna path:/vms/101'],
  ['haz a luis operador del pool students', 'access grant luis path:/pool/students'],
  ['let anna@pve start and stop db', 'access grant anna@pve path:/vms/101 may:power'],
  ['anna@pve should be able to restart db', 'access grant anna@pve path:/vms/101 may:power'],
  ['dale permiso a anna@pve para abrir la consola de web', 'access grant anna@pve path:/vms/100 may:console'],
  ['anna@pve needs read only access to web', 'access grant anna@pve path:/vms/100 may:see'],
  ['give anna@pve PVEVMUser on db', 'access grant anna@pve path:/vms/101 role:PVEVMUser'],
  ["remove anna@pve's access to db", 'access revoke anna@pve path:/vms/101'],
  ['list all snapshots', 'vm snapshots'],
  ['show me every snapshot in the cluster', 'vm snapshots'],
  ['show snapshots older than 7 days', 'vm snapshots older:7d'],
  ['instantáneas de más de 2 meses', 'vm snapshots older:60d'],
  ['update and reboot pve2', 'node update pve2'],
  ['actualiza pve2 y luego reinícialo', 'node update pve2'],
  ['the site is crawling, customers are angry, nothing helps and the boss is calling. restart web', 'vm reboot web'],
  ['pve1 is dead, mainboard. get web running on another node', 'node recover pve1'],
  ['se cayó pve1, necesito web corriendo en pve2', 'node recover pve1'],
  ['pve1 is dead, get me the logs of web', 'why pve1'],
  ['pve1 is dying, move web to pve2', 'vm migrate web pve2'],
])('"%s" means %s', (typed, line) => {
  expect(candidatesOf(typed)[0]?.line).toBe(line)
})

test.each([
  'restart web, not db',
  'if web is down, restart it',
  'i restarted web',
  'i shut down web',
  'someone deleted files',
  'should i reboot pve2',
  'does web have 8gb ram?',
  'web has 8gb of ram',
  'delete old files',
  'delete file',
  'delete fiels',
  'remove web from the load balancer',
  'stop the backup of web',
  'stop migrating web',
  'cancel the reboot of web',
  'keep web running',
  'restart the cluster',
  "don't move them back",
  'avísame cuando termine',
  'ya le avise a luis',
  'quien llamo a ana',
  'notify ana if web goes down',
  'call ana tomorrow',
  'alerts for ana',
  'ana is back',
  'ct reset',
  'reset db password',
  'delete web cache',
  'restart nginx on web',
  'reinicia apache en web',
  'create a ticket',
  'stop it',
  'turn web off, web9',
  'delete web but the disks',
  'move web from pve3',
  'create a vm called app from the alpine template',
  'create a vm called app from the ubuntu iso',
  'last backup of db',
  'recommend a good movie',
  'no reinicies db',
  'apagaste web?',
  'se reinició web',
  'ya reinicié db',
  "don't let anna@pve restart db",
  'does anna have access to db?',
  'let luis know that web restarted',
])('"%s" offers no change', (typed) => {
  expect(candidatesOf(typed).filter(({ isChange }) => isChange)).toEqual([])
})

test.each([
  ['drain and reboot pve2', 'node drain pve2'],
  ['stop and delete files', 'vm shutdown files'],
  ['respalda y apaga db', 'backup run db'],
  ['give anna access to db9', 'access grant anna'],
  ['give anna access to the pool students except files', 'access grant anna'],
  ['give anna@pve access to db and restart it', 'access grant anna@pve path:/vms/101'],
])('"%s" is understood in part, and leads to no more than %s', (typed, line) => {
  expect(interpret(typed, catalogue, inventory).blocked?.line).toBe(line)
})

test('a guest that is called like a command is still a guest', () => {
  const guests = [...inventory.guests, { ...inventory.guests[0]!, vmid: 300, name: 'backup' }]
  const lineOf = (typed: string) => interpret(typed, catalogue, { ...inventory, guests }).candidates[0]?.line

  expect(['restart backup', 'backup web', 'backup backup'].map(lineOf)).toEqual([
    'vm reboot backup',
    'backup run web',
    'backup run backup',
  ])
})

test.each([
  ['reinicia web', 'es'],
  ['vm lsitar', 'es'],
  ['good morning', 'en'],
  ['where is the db', 'en'],
  ['restart web', undefined],
  ['docker ps', undefined],
])('the language of "%s" is %s', (typed, language) => {
  expect(languageOfLine(parseLine(typed, catalogue), catalogue)).toBe(language)
})

test('any words lead to at most three lines, each of which is an exact command', async () => {
  const known = [
    ...catalogue.entries.flatMap(({ path }) => path.split(' ')),
    'web',
    'pve2',
    '4G',
    'to',
    '--name',
    'a:b',
  ]
  const word = fc.oneof(fc.constantFrom(...known, 'constructor', '"', '`'), fc.string({ maxLength: 10 }))

  await fc.assert(
    fc.property(fc.array(word, { maxLength: 6 }), (words) => {
      const candidates = candidatesOf(words.join(' '))
      expect(candidates.length).toBeLessThanOrEqual(3)
      for (const { line, entry } of candidates) expect(readLine(line, catalogue).entry).toBe(entry)
    }),
    { numRuns: 500 },
  )
})
