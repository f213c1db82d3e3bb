# Run either web or bot, which is its earlier name and receives no HTTP on Heroku: heroku local web,worker
web: node dist/src/cli.js bot --require-key
bot: node dist/src/cli.js bot
worker: node dist/src/cli.js worker --require-key
release: node dist/src/cli.js register
