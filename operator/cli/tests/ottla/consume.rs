//! `ottla consume` against a real broker: what it prints, and what a group commits.

use std::io::{BufRead, BufReader, Read};

use rustix::process::{Pid, Signal, kill_process};

use crate::home::Home;

/// Lines of 1 KiB.
fn large_lines(count: usize) -> String {
    (0..count).map(|number| format!("{number:01023}\n")).collect()
}

#[test]
fn a_group_continues_in_partitions_from_which_it_has_read_nothing() {
    let home = Home::new();
    let _up = home.quickstart();
    home.run("ottla produce greetings -p 0", "first\n");
    assert_eq!(home.run("ottla consume greetings -g mailer -B -e", ""), "first\n");

    for partition in 0..3 {
        home.run(&format!("ottla produce greetings -p {partition}"), "later\n");
    }
    assert_eq!(home.run("ottla consume greetings -g mailer -e", ""), "later\n".repeat(3));

    // A partition without a commit, as an added one is.
    home.run("ottla groups delete-offsets mailer --topic greetings:2", "");
    assert_eq!(home.run("ottla consume greetings -g mailer -e", ""), "later\n");

    assert_eq!(home.run("ottla consume greetings -g newcomer -e", ""), "");
    home.run("ottla produce greetings -p 1", "last\n");
    assert_eq!(home.run("ottla consume greetings -g newcomer -e", ""), "last\n");
}

#[test]
fn records_that_arrive_behind_the_end_offset_are_left_for_the_next_run() {
    let home = Home::new();
    let _up = home.quickstart();
    home.run("ottla produce greetings -p 0", &large_lines(16_000));

    // The full pipe holds the consumer in partition 0, while partition 1 grows by several fetches.
    let mut first_run = home.command("ottla consume greetings -g mailer -B -e").spawn().unwrap();
    let mut lines = BufReader::new(first_run.stdout.take().unwrap()).lines();
    lines.next().unwrap().unwrap();
    home.run("ottla produce greetings -p 1", &large_lines(4000));
    assert_eq!(lines.count(), 15_999);
    assert!(first_run.wait().unwrap().success());

    assert_eq!(home.run("ottla consume greetings -g mailer -e", "").lines().count(), 4000);
}

#[test]
fn one_interrupt_ends_a_consumer_whose_pipe_is_full_and_loses_nothing() {
    let home = Home::new();
    let up = home.quickstart();
    home.run("ottla produce greetings -p 0", &large_lines(500));
    std::os::unix::fs::symlink("ottla", home.path("kafka-console-consumer")).unwrap();

    let bootstrap = up.text("/bootstrap");
    let script =
        format!("kafka-console-consumer --bootstrap-server {bootstrap} --topic greetings --from-beginning");
    for (line, code) in [("ottla consume greetings -g mailer -B", 0), (&script, 130)] {
        let mut consumer = home.command(line).spawn().unwrap();
        let mut pipe = consumer.stdout.take().unwrap();
        pipe.read_exact(&mut [0]).unwrap();

        kill_process(Pid::from_child(&consumer), Signal::INT).unwrap();
        assert_eq!(consumer.wait().unwrap().code(), Some(code), "{line}");
    }

    assert_eq!(home.run("ottla consume greetings -g mailer -e", "").lines().count(), 500);
}

#[test]
fn records_are_selected_and_formatted() {
    let home = Home::new();
    let _up = home.quickstart();
    assert!(home.errors("ottla produce orders", 0).contains("\ncreated topic orders with 1 partition"));
    assert!(!home.errors("ottla produce orders", 0).contains("created"));
    home.run(
        "ottla produce orders -k = -H from=shop --null-marker -",
        "a={\"amount\":5}\nb={\"amount\":500}\nc=-\n",
    );

    let consume = |options: &str| home.run(&format!("ottla consume orders -B -e {options}"), "");
    assert_eq!(
        consume(r"--where amount>100 -n 1 -f %t/%p/%o\t%k=%v,%h,100%%\n"),
        "orders/0/1\tb={\"amount\":500},from=shop,100%\n"
    );
    assert_eq!(consume("-f %k{hex},%k{base64},%V;"), "61,YQ==,12;62,Yg==,14;63,Yw==,-1;");
    assert_eq!(
        home.errors("ottla consume orders -B -e --where amuont>1", 0),
        "--where: no record had the field amuont\n"
    );

    home.run("ottla produce orders", "\0\0\0\0\x07a\n\0\0\0\0\x07b\n");
    assert_eq!(home.errors("ottla consume orders -B -e", 0).matches("--decode").count(), 1);

    assert!(home.errors("ottla consume orders -g mailer -B -e --where amount>1", 2).contains("add --decode"));
    assert_eq!(home.run("ottla consume orders -g mailer -e -f %o,", ""), "3,4,");
}
