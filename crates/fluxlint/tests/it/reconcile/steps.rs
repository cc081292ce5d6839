//! Single steps of the long tests against an API server.

/// Declares an ignored test for each step of `against_an_api_server`, so that `--ignored NAME` runs
/// it alone.
macro_rules! steps_alone {
    ($($name:ident => $body:expr,)+) => {
        $(
            #[test]
            #[ignore = "part of `against_an_api_server`"]
            fn $name() {
                $body;
            }
        )+
    };
}

pub(crate) use steps_alone;
