<?php
// Laravel's and Symfony's locks, for driving.py. Each command is like a request to PHP: it has a new connection,
// and restores the lock from its owner or key. No command waits, so one thread serves all clients.

use Illuminate\Cache\PhpRedisLock;
use Illuminate\Cache\RedisLock;
use Illuminate\Redis\Connections\PhpRedisConnection;
use Symfony\Component\Lock\Key;
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

error_reporting(E_ALL & ~E_DEPRECATED);
require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Redis/autoload.php';
require 'Symfony/Component/Lock/autoload.php';

function laravel(string $class, object $client, Redis $redis, string $verb): bool
{
    $owner = $verb === 'take' ? null : $client->owner;
    $lock = new $class(new PhpRedisConnection($redis), $client->name, $client->ttl, $owner);
    $client->owner = $lock->owner();
    return $verb === 'take' ? $lock->get() : $lock->release();
}

function symfony(object $client, Redis $redis, string $verb): bool
{
    $client->key = $verb === 'take' ? new Key($client->name) : $client->key;
    $lock = (new LockFactory(new RedisStore($redis)))->createLockFromKey($client->key, $client->ttl, false);
    return match ($verb) {
        'take' => $lock->acquire(),
        'extend' => $lock->refresh(),
        'release' => $lock->release(),
    } ?? true;
}

function obey(?object &$client, string $verb, string ...$words): bool
{
    if ($verb === 'open') {
        $client = (object) array_combine(['library', 'address', 'name'], array_slice($words, 0, 3));
        return true;
    }
    $client->ttl = (int) ($words[0] ?? $client->ttl);
    $redis = new Redis();
    $redis->connect(...explode(':', $client->address));
    return match ($client->library) {
        'laravel' => laravel(RedisLock::class, $client, $redis, $verb),
        'laravel-phpredis' => laravel(PhpRedisLock::class, $client, $redis, $verb),
        'symfony' => symfony($client, $redis, $verb),
    };
}

for ($clients = []; $line = fgets(STDIN);) {
    $words = explode(' ', trim($line));
    $number = array_shift($words);
    try {
        $answer = obey($clients[$number], ...$words) ? 'yes' : 'no';
    } catch (Exception $error) {
        $answer = get_class($error) . ': ' . strtr($error->getMessage(), "\n", ' ');
    }
    echo "$number $answer\n";
}
