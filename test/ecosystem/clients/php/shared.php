<?php
// What the programs for mysqli and PDO have in common: reading statements, printing values.

function statements(string $file): array
{
    $text = preg_replace('/^--.*\n/m', '', file_get_contents($file));
    $parts = array_map(fn ($part) => trim(preg_replace('/\s+/', ' ', $part)), explode(";\n", $text));
    return array_values(array_filter($parts, fn ($part) => $part !== ''));
}

function shown(mixed $value): string
{
    if ($value === null) {
        return 'NULL';
    }
    $text = is_string($value) && preg_match('//u', $value) !== 1 ? '0x' . bin2hex($value) : (string) $value;
    return get_debug_type($value) . ' ' . substr(preg_replace('/\s+/', ' ', $text), 0, 400);
}

function printRow(array $row): void
{
    echo 'row ', implode(', ', array_map('shown', $row)), "\n";
}

function attempt(string $title, callable $work): void
{
    echo "# $title\n";
    try {
        $work();
    } catch (mysqli_sql_exception | PDOException $error) {
        echo 'error ', get_class($error), ' ', $error->getCode(), ' ', strtok($error->getMessage(), "\n"), "\n";
    }
}

/** A file that is gone when the program ends. */
function rowsFile(): string
{
    $file = tempnam(sys_get_temp_dir(), 'rows');
    register_shutdown_function(fn () => unlink($file));
    file_put_contents($file, "1\tone\n2\ttwö\n");
    return $file;
}
